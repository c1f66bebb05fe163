package programs

import (
	"context"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/metrics"
)

var clientExpiry = metrics.Gauge("jubatus_client_expiry_timestamp_seconds",
	"When a client's credential expires: its token, or the last certificate with its name. Only jubatus up has it.",
	"credential", "name")

// credentials returns those of the clients of "jubatus up", or none while the coordination service does not answer.
func (p *process) credentials(ctx context.Context) []diagnosis.Credential {
	c := p.up.coordinator.Load()
	if c == nil || !(*c).Session().Valid {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, riskLimit)
	defer cancel()
	all, err := diagnosis.Credentials(ctx, *c)
	if err != nil {
		p.logger.Debug("the clients' credentials are not known: " + err.Error())
	}
	return all
}

// reportCredentials sets the metric for each credential.
func (p *process) reportCredentials(set metrics.Set) {
	for _, c := range p.credentials(context.Background()) {
		set(clientExpiry, float64(c.Expires.Unix()), c.Kind, strings.ToValidUTF8(c.Name, "?"))
	}
}

// checkWarnings returns the warnings of "jubatus cluster check".
func (p *process) checkWarnings(ctx context.Context) []activity.Risk {
	return append(p.risks(ctx), diagnosis.ExpiryRisks(p.credentials(ctx), time.Now())...)
}
