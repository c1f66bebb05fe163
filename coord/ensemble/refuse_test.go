package ensemble

import (
	"errors"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// A process does not found an ensemble that other machines can reach, unless
// Insecure is set. The slot here is one that the network would translate.
func TestInsecure(t *testing.T) {
	list := "203.0.113.1" + freeList(t, 1)[len("127.0.0.1"):]
	config := Config{Slots: parse(t, list), Dir: t.TempDir(), SlotFlag: list, Logger: quiet()}
	h, err := Start(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Stop()
	select {
	case err := <-h.Refused():
		if !errors.Is(err, ErrInsecure) || h.Waits() != ErrInsecure.Error() {
			t.Errorf("%v; it waits for %q", err, h.Waits())
		}
	case <-time.After(poll.Limit):
		t.Fatal("no refusal")
	}
	if folderOf(config.Dir, config.Slots[0]).hasData() {
		t.Error("there is an ensemble")
	}
}

// A process that waits for other machines names the option that a new ensemble will need.
func TestWaitingNamesInsecure(t *testing.T) {
	const self, other = "192.0.2.1:2379", "192.0.2.2:2379"
	for _, insecure := range []bool{false, true} {
		h := &slotHost{Slot: parse(t, self)[0]}
		h.insecure = insecure
		h.logger = quiet()
		if _, err := h.decideAndApplyMemberAction(t.Context(), observedState{self: self, initialSlots: []string{self, other}}); err != nil {
			t.Fatal(err)
		}

		want := "no answer from " + other
		if !insecure {
			want += "; " + ErrInsecure.Error()
		}
		if h.waitReason != want {
			t.Errorf("it waits for %q, want %q", h.waitReason, want)
		}
	}
}
