package activity

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net"
	"os"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/procinfo"
)

// maxSkew is the number of seconds by which the clocks of two machines may differ.
const maxSkew = 2

// Vitals are a process's clock and its use of file descriptors.
type Vitals struct {
	PID      int     `json:"pid"`
	Clock    float64 `json:"clock"`
	Files    uint64  `json:"files"`
	MaxFiles uint64  `json:"max_files"` // 0: unknown
}

// OwnVitals returns the vitals of this process.
func OwnVitals() Vitals {
	open, limit := procinfo.Files()
	return Vitals{PID: os.Getpid(), Clock: Seconds(time.Now()), Files: open, MaxFiles: limit}
}

// LacksFiles reports whether the process has reached nine tenths of its limit of open files.
func (v Vitals) LacksFiles() bool {
	return v.MaxFiles > 0 && v.Files >= v.MaxFiles-v.MaxFiles/10
}

// Reading is the answer of a process to a call for its Vitals.
type Reading struct {
	Process
	Vitals
	Sent, Received float64 // by the clock of the caller
}

// Faults returns a warning for each process that is short of file descriptors, and for each machine whose clock is off.
func Faults(readings []Reading) []Risk {
	var faults []Risk
	for _, r := range readings {
		if r.LacksFiles() {
			faults = append(faults, r.FilesFault())
		}
	}
	return Distinct(faults, clockFaults(readings))
}

// FilesFault returns the warning for a process that is short of file descriptors. An agent and a gateway in the same
// process get the same warning.
func (r Reading) FilesFault() Risk {
	subject := "the gateway or agent on " + r.host()
	if r.Kind == Server {
		subject = "the server " + r.Addr
	}
	return Risk{
		Cost:   CostFault,
		What:   fmt.Sprintf("%s (pid %d) is at or near its limit of %d open files", subject, r.PID, r.MaxFiles),
		Remedy: "look for clients that leave connections open, or raise the limit (ulimit -n, or LimitNOFILE for systemd) and restart it",
	}
}

func (r Reading) host() string {
	host, _, _ := net.SplitHostPort(r.Addr) // registered addresses always have a port
	return host
}

// offset returns by how many seconds the process's clock is ahead of the caller's, give or take the margin.
func (r Reading) offset() float64 { return r.Clock - (r.Sent+r.Received)/2 }

func (r Reading) margin() float64 { return math.Abs(r.Received-r.Sent) / 2 }

// clockFaults compares the clocks with their median, because the caller's own clock may be the wrong one.
func clockFaults(readings []Reading) (faults []Risk) {
	clocks := quickestByHost(readings)
	if len(clocks) < 2 {
		return nil
	}

	reference := medianClock(clocks)
	for _, r := range clocks {
		skew := r.offset() - reference.offset()
		if math.Abs(skew) <= maxSkew+r.margin()+reference.margin() {
			continue
		}

		direction := "ahead of"
		if skew < 0 {
			direction = "behind"
		}
		faults = append(faults, Risk{
			Cost:   CostFault,
			What:   fmt.Sprintf("the clock of %s is %.0f s %s that of %s", r.host(), math.Abs(skew), direction, reference.host()),
			Remedy: "synchronize the clocks, as with NTP. Until then, an older update of a row can undo a newer one",
		})
	}
	return faults
}

// quickestByHost returns the most precise reading of each host's clock, sorted by address.
func quickestByHost(readings []Reading) []Reading {
	quickest := map[string]Reading{}
	for _, r := range readings {
		if r.Clock == 0 {
			continue
		}
		if other, found := quickest[r.host()]; !found || r.margin() < other.margin() {
			quickest[r.host()] = r
		}
	}
	return slices.SortedFunc(maps.Values(quickest), func(a, b Reading) int { return cmp.Compare(a.Addr, b.Addr) })
}

// medianClock returns the first clock that agrees with the median to half a second, so that jitter does not
// change which machine a warning names. Of two medians, it takes the one nearer to the caller's clock.
func medianClock(clocks []Reading) Reading {
	var offsets []float64
	for _, r := range clocks {
		offsets = append(offsets, r.offset())
	}
	slices.Sort(offsets)

	median := offsets[len(offsets)/2]
	if lower := offsets[(len(offsets)-1)/2]; math.Abs(lower) < math.Abs(median) {
		median = lower
	}

	first := slices.IndexFunc(clocks, func(r Reading) bool { return math.Abs(r.offset()-median) < 0.5 })
	return clocks[first]
}
