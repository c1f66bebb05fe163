package ensemble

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
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Config configures a Host.
type Config struct {
	// Slots lists the addresses that can host etcd members, as ParseSlots returns them. It is used to find the
	// ensemble, or to create it.
	Slots []Slot

	// Dir contains one directory for each etcd member that this machine can host. The default is DefaultDir.
	Dir string

	// SlotFlag is the address in Slots at which this machine hosts a member, or SlotNone. If it is empty, the machine
	// hosts a member at each address in Slots that is one of its own.
	SlotFlag string

	// TLS has the certificates of this process. If this process founds an ensemble with them, the members of that
	// ensemble accept only processes with certificates of the same cluster.
	TLS *cert.Folder

	// Insecure allows this process to found an ensemble that other machines can reach, without certificates. Any of
	// those machines can then read and change what the cluster stores. If TLS is set, Insecure lets the process also
	// connect to members that have no TLS.
	Insecure bool

	// Offer makes this machine volunteer to run an etcd member, until the process ends. Once a machine that already
	// runs a member volunteers, the ensemble begins to choose its members itself from the volunteers. Offer has no
	// effect until Host.Use is called.
	Offer bool

	// Voters is how many voters an ensemble that chooses its members aims for at first: 3, which is the default, 5 or
	// 7.
	Voters int

	// ReplaceAfter is how long a member is down before another machine replaces
	// it; 10 minutes if zero.
	ReplaceAfter time.Duration

	// Quota is the maximum size of the ensemble's data in bytes; 128 MB if zero. If
	// there is more, members only accept small writes and deletions.
	Quota int64

	// Logger receives changes of the local members' states, and etcd's warnings. If it is nil, the default logger is used.
	Logger *slog.Logger

	// defragmentAfter is how long disk space must be unused before a member defragments. Zero means
	// defaultDefragmentAfter.
	defragmentAfter time.Duration

	// resolver replaces the system's resolver of host names, unless it is nil.
	resolver func(host string) ([]netip.Addr, error)
}

// Host runs the etcd members of this machine, or waits as a standby while other processes run them. On some machines,
// there is no member to run.
type Host struct {
	offersSlot bool

	// client is a client of the ensemble. It is nil until Use is called.
	client atomic.Pointer[etcd.Client]
	logger *slog.Logger
	ctx    context.Context // ends with Stop
	stop   context.CancelFunc
	wg     sync.WaitGroup

	// foundingRefused receives an error wrapping ErrInsecure if this process should found an ensemble, but lacks the
	// certificates for that.
	foundingRefused chan error

	// slotFound is closed when this process has found the first address at which it can host a member.
	slotFound chan struct{}

	mu    sync.Mutex
	slots []*slotHost

	// knownSlots lists the addresses that should have voters, according to the membership files on this machine.
	knownSlots []string

	// hostingFailure says why no process can run an etcd member that belongs on this machine, or is empty.
	hostingFailure string
}

// hostedSlots returns a slotHost for each etcd member that this process runs, or waits to take over.
func (h *Host) hostedSlots() []*slotHost {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.slots
}

// Start returns a Host without waiting for any etcd member to run. In the background, the Host competes with the other
// processes on this machine for the locks that decide which process runs each of the machine's members. The context
// only bounds the resolution of host names.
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
	if err := checkVoterCount(config.Voters); err != nil {
		return nil, fmt.Errorf("host a slot: %w", err)
	}
	if !config.Offer {
		config.Voters = 0
	}
	h := &Host{offersSlot: config.Offer, logger: config.Logger, foundingRefused: make(chan error, 1), slotFound: make(chan struct{})}
	h.ctx, h.stop = context.WithCancel(context.Background())
	err := h.startHostingLocalSlots(ctx, config)
	if err != nil && !errors.As(err, new(*hostingError)) {
		h.Stop()
		return nil, fmt.Errorf("host a slot: %w", err)
	}
	if config.SlotFlag != SlotNone {
		h.wg.Go(func() { h.searchForSlots(config, err) })
	}
	// Warn of an even number of slots only if the list will determine the voters: the ensemble has not been founded
	// yet, and will not choose its members itself. In all other cases, the list only serves to find the ensemble.
	if advice := Advice(config.Slots); advice != "" && h.Local() != "" && len(h.Known()) == 0 && !config.Offer {
		config.Logger.Warn(advice)
	}
	return h, nil
}

// Local returns the client address at which this machine can host an etcd member, or "" if there is none. It is the
// endpoint that processes on this machine should prefer.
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
	return clientAddresses(h.knownSlots)
}

// Refused returns a channel that receives an error wrapping ErrInsecure if this process should found an ensemble, but
// lacks the certificates for that.
func (h *Host) Refused() <-chan error { return h.foundingRefused }

// Waits returns the reasons why this machine's etcd members do not run yet, or "".
func (h *Host) Waits() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	var reasons []string
	if h.hostingFailure != "" {
		reasons = append(reasons, h.hostingFailure)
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

// Metrics reports whether this process hosts members, and how many the ensemble should have. A process that is only a
// client reports nothing.
func (h *Host) Metrics(set metrics.Set) {
	h.mu.Lock()
	slots, failed := h.slots, h.hostingFailure != ""
	h.mu.Unlock()
	if len(slots) > 0 || failed {
		set(hostingFailed, metrics.Flag(failed))
	}
	if len(slots) == 0 {
		return
	}
	hosted := 0
	for _, s := range slots {
		if s.memberRunning.Load() {
			hosted++
		}
	}
	set(membersHosted, float64(hosted))
	if r, err := readMembershipRecord(string(slots[0].folder)); r != nil && err == nil && len(r.Wanted) > 0 {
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

// Stop stops the etcd members that this process runs. For each of them, a waiting process of this machine takes over.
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
