package programs

import (
	"context"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// validityPause is the time between two checks of keepValid. It is longer than a cert.Folder needs to notice a new file.
const validityPause = 2 * time.Second

// keepValid replaces the machine's certificate whenever that is not valid, until ctx is done. The usual renewal begins
// only once the agent is connected, and a certificate that was issued by a wrong clock prevents that connection.
func keepValid(ctx context.Context, certs *cert.Folder, address string, lifetime time.Duration, log *slog.Logger) {
	for wait.Sleep(ctx, validityPause) {
		invalid := cert.CheckTime(certs.Certificate(), time.Now())
		if invalid == nil {
			continue
		}

		// This fails without the key of a valid authority. The agent already reports that it waits for its certificate.
		if err := enroll.Reissue(certs.Dir(), address, lifetime); err == nil {
			log.Warn("replaced this machine's certificate, which " + invalid.Error())
		}
	}
}
