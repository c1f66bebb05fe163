package ensemble

import (
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"testing"
)

// A member that starts at once gets the socket for itself, even if the goroutines that answer for it have not run yet.
func TestSocketIsReleasedBeforeTheMemberStarts(t *testing.T) {
	t.Parallel()
	port, err := listenInheritable(t.Context(), netip.MustParseAddr("127.0.0.1"), 0)
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	h := &slotHost{}
	h.clientSocket, h.logger = port, slog.New(slog.DiscardHandler)
	for range 20 {
		if err := h.startStatusServer(); err != nil {
			t.Fatal(err)
		}
		h.stopStatusServer()
		if err := h.statusListener.Close(); !errors.Is(err, net.ErrClosed) {
			t.Fatalf("the listener was still open: %v", err)
		}
		h.statusServerWG.Wait()
	}
}
