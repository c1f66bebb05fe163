// Package member runs the etcd ensemble that coordinates a cluster, with members
// hosted by the cluster's own processes. Clients of the ensemble are in package
// coord/etcd.
//
// This package is an implementation detail of Jubatus, and is not meant for other programs.
// They should use rpc/client or learner/embedded.
//
// # Slots
//
// A list names slots, each with one etcd member. All processes on a machine
// whose address is in the list try to lock the directory of that slot. The one
// that gets the lock hosts the member, which runs in a separate process. When
// that process stops, another takes over, with the same directory and the same
// identity.
//
// All processes use the ensemble over the network, whether they host a member or
// not.
//
// # Ensembles
//
// The first slot of the sorted list founds the ensemble, after every other
// slot has answered that it has never joined one. The others join it as
// learners and are promoted to voters. The ensemble opens, which means that it
// accepts writes, after every slot has recorded permanently that it belongs to
// it. From then on, a majority is enough. As long as one listed slot still has
// its data, no order of starts and failures can therefore create a second
// ensemble. A slot that has lost its data joins again as a new member.
//
// After that, the ensemble has its own list of wanted slots. The list that a
// process is started with is only used to find the ensemble. The operator changes
// the wanted slots or, if machines offer theirs, the ensemble does so itself.
//
// All decisions are in decide.go, duty.go and placement.go, as functions of the
// known state.
//
// # Administration
//
// Commands that inspect, change and repair an ensemble use a Survey, which Look
// returns.
package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/metrics"
)

// Config configures a Host.
type Config struct {
	Slots []Slot // from ParseSlots

	// Dir contains one directory for each slot of this machine. The default is
	// DefaultDir.
	Dir string

	// SlotFlag is the address of this machine's slot, or SlotNone. If it is
	// empty, this machine's slots are those whose address it has.
	SlotFlag string

	// TLS has the certificates of this process. The members of an ensemble that it
	// founds accept only processes with certificates of the same cluster.
	TLS *cert.Folder

	// Insecure allows this process to found an ensemble without certificates that
	// other machines can reach. Any of them can then read and change what the
	// cluster stores. With certificates, it is as in etcd.Dialer.
	Insecure bool

	// Offer offers this machine's slot to the ensemble, until the process ends.
	// The ensemble then chooses its members itself, of the slots that machines
	// offer, once one of its own members' machines does. It needs Host.Use.
	Offer bool

	// Voters is how many voters such an ensemble has at first, as soon as it has
	// enough machines: 3, which is the default, 5 or 7.
	Voters int

	// ReplaceAfter is how long a member is down before another machine replaces
	// it; 10 minutes if zero.
	ReplaceAfter time.Duration

	// Quota is the maximum size of the ensemble's data in bytes; 128 MB if zero. If
	// there is more, members only accept small writes and deletions.
	Quota int64

	// Logger receives changes of the slots' states, and etcd's warnings. If it is
	// nil, that is the default logger.
	Logger *slog.Logger

	defragmentAfter time.Duration                           // defaultDefragmentAfter if zero
	resolver        func(host string) ([]netip.Addr, error) // the system's if nil
}

// Host hosts slots of this machine, or waits as a standby while other processes
// do. It may have none.
type Host struct {
	offer  bool
	client atomic.Pointer[etcd.Client] // of the ensemble; nil until Use
	logger *slog.Logger
	ctx    context.Context // ends with Stop
	stop   context.CancelFunc
	wg     sync.WaitGroup

	refused   chan error
	slotFound chan struct{} // closed when there is a slot

	mu      sync.Mutex
	slots   []*slotHost
	known   []string // slots of the ensemble, as last recorded
	failure string   // why a slot of this machine has no host, or empty
}

// hostedSlots returns the slots for which this process contends so far.
func (h *Host) hostedSlots() []*slotHost {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.slots
}

// Start begins to contend for the slots of this machine and returns at once. The
// context only bounds the resolution of host names.
func Start(ctx context.Context, config Config) (*Host, error) {
	if len(os.Args) > 0 && os.Args[0] == processName {
		return nil, errors.New("host a slot: this program does not call member.Main")
	}
	if config.Logger == nil {
		config.Logger = slog.Default()
	}
	if config.ReplaceAfter == 0 {
		config.ReplaceAfter = defaultReplaceAfter
	}
	config.Quota = cmp.Or(config.Quota, defaultQuota)
	config.defragmentAfter = cmp.Or(config.defragmentAfter, defaultDefragmentAfter)
	if config.Voters == 0 {
		config.Voters = defaultVoters
	}
	if err := checkVoters(config.Voters); err != nil {
		return nil, fmt.Errorf("host a slot: %w", err)
	}
	if !config.Offer {
		config.Voters = 0
	}
	h := &Host{offer: config.Offer, logger: config.Logger, refused: make(chan error, 1), slotFound: make(chan struct{})}
	h.ctx, h.stop = context.WithCancel(context.Background())
	err := h.contendForSlots(ctx, config)
	if err != nil && !errors.As(err, new(*hostingError)) {
		h.Stop()
		return nil, fmt.Errorf("host a slot: %w", err)
	}
	if config.SlotFlag != SlotNone {
		h.wg.Go(func() { h.searchForSlots(config, err) })
	}
	// Later, and if machines offer themselves, the list only says where to look.
	if advice := Advice(config.Slots); advice != "" && h.Local() != "" && len(h.Known()) == 0 && !config.Offer {
		config.Logger.Warn(advice)
	}
	return h, nil
}

// Local returns the client address of a slot of this machine, or "" if it has
// none. It is the endpoint that processes on this machine should prefer.
func (h *Host) Local() string {
	slots := h.hostedSlots()
	if len(slots) == 0 {
		return ""
	}
	return slots[0].Addr()
}

// Known returns the client addresses of the ensemble's members, as last
// recorded on this machine.
func (h *Host) Known() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return clientAddresses(h.known)
}

// Refused returns a channel that receives an error wrapping ErrInsecure if this
// process should found an ensemble but must not.
func (h *Host) Refused() <-chan error { return h.refused }

// Waits returns a description of what the slots of this machine wait for, or "".
func (h *Host) Waits() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	var reasons []string
	if h.failure != "" {
		reasons = append(reasons, h.failure)
	}
	for _, s := range h.slots {
		s.mu.Lock()
		if s.waitReason != "" {
			reasons = append(reasons, s.waitReason)
		}
		s.mu.Unlock()
	}
	return strings.Join(reasons, "; ")
}

// Metrics reports the part that this process has in the ensemble. A process that is
// only a client reports nothing.
func (h *Host) Metrics(set metrics.Set) {
	h.mu.Lock()
	slots, failed := h.slots, h.failure != ""
	h.mu.Unlock()
	if len(slots) > 0 || failed {
		set(hostingFailed, metrics.Flag(failed))
	}
	if len(slots) == 0 {
		return
	}
	hosted := 0
	for _, s := range slots {
		if s.hosting.Load() {
			hosted++
		}
	}
	set(membersHosted, float64(hosted))
	if r, err := readRecord(string(slots[0].folder)); r != nil && err == nil && len(r.Wanted) > 0 {
		set(membersWanted, float64(len(r.Wanted)))
	}
}

var (
	membersHosted = metrics.Gauge("jubatus_ensemble_hosted",
		"Members of the embedded coordination service that this process runs.")
	hostingFailed = metrics.Gauge("jubatus_ensemble_hosting_failed",
		"1 while this process cannot host its machine's member of the coordination service, and no other one does.")
	membersWanted = metrics.Gauge("jubatus_ensemble_members",
		"Members that the embedded coordination service should have.")
)

// Stop stops hosting. For each slot that this process hosted, a standby takes
// over.
func (h *Host) Stop() {
	h.stop()
	h.wg.Wait()
}

func clientAddresses(slots []string) (addrs []string) {
	for _, text := range slots {
		if s, err := parseSlot(text); err == nil {
			addrs = append(addrs, s.Addr())
		}
	}
	return addrs
}
