package programs

import (
	"fmt"
	"math"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
)

// declareMemory declares the options that limit what clients can use of the process.
func (s *Settings) declareMemory(o *option.Set) {
	o.StringVar(&s.Memory, "memory", 0, "memory for this process, such as 2GB; by default GOMEMLIMIT, or 90 % of the container's or machine's", "")
	o.IntVar(&s.MaxConnections, "max_connections", 0, "maximum number of connections; one address may have half of them", rpc.DefaultConnections, option.Min(2))
}

// declareModelLimits declares the options that limit what clients can use of a server.
func (r *server) declareModelLimits(o *option.Set) {
	o.IntVar(&r.callTimeout, "call_timeout", 0, "time out of a call that converts data or searches (sec); 0: none", 60, option.Min(0))
	o.StringVar(&r.maxModel, "max_model", 0, "size of the model in memory at which it drops features or learns no more, such as 2GB; by default 75 % of the memory, and at most half of the container's or machine's, or a third in a cluster", "")
	o.IntVar(&r.maxModels, "max_models", 0, "maximum number of saved models; 0: no limit", saves.DefaultMax, option.Min(0))
}

// requestShare limits the memory of requests and replies to 1/requestShare of the process's limit.
const requestShare = 4

// settleMemory determines the limits for clients.
func (p *process) settleMemory() (err error) {
	if p.limit, err = p.setMemory(); err != nil {
		return p.usageError(err.Error())
	}
	p.limits = rpc.Limits{Connections: p.MaxConnections}
	if p.limit > 0 {
		p.limits.Memory = budget.New(p.limit / requestShare)
	}
	return nil
}

// settleModelLimits determines the limits for the model and for its calls.
func (r *server) settleModelLimits() (err error) {
	r.limits.CallTimeout = orNone(time.Duration(r.callTimeout) * time.Second)
	if r.limit > 0 {
		paceGC()
	}
	r.modelSize = defaultMaxModel(r.limit, int64(procinfo.MemoryLimit()), !r.location.IsZero())
	if r.maxModel != "" {
		if r.modelSize, err = parseSize(r.maxModel); err != nil {
			return r.usageError("max_model " + err.Error())
		}
	}
	return nil
}

// mixOverhead is what a server of a cluster needs whatever its model: the program, and buffers for transfers.
const mixOverhead = 64 << 20

// defaultMaxModel returns the default of --max_model. available is the memory of the container or the
// machine, or 0 if that is not known. The process is killed when it exceeds that, and a model that
// enlarges its arrays briefly needs up to twice its size. In a cluster, a MIX or the model of another
// server adds a further copy.
func defaultMaxModel(limit, available int64, cluster bool) int64 {
	size := limit / requestShare * (requestShare - 1)
	switch {
	case available > 0 && cluster:
		return min(size, max((available-mixOverhead)/3, available/8))
	case available > 0:
		return min(size, available/2)
	}
	return size
}

// machineOverhead is the memory that the agent of "jubatus up", its gateway and its member need.
const machineOverhead = 80 << 20

// serverLimits returns the options that make a server leave machineOverhead free. available is as in
// defaultMaxModel. The result is empty if set is true, which means that the user has set a limit.
func serverLimits(available int64, set bool) []string {
	if set || available == 0 {
		return nil
	}
	return limitsWithin(available - machineOverhead)
}

// limitsWithin returns the options with which a server of a cluster needs at most this much memory.
func limitsWithin(size int64) []string {
	limit := max(size/10*9, minSize)
	return []string{"--memory", strconv.FormatInt(limit, 10), "--max_model", strconv.FormatInt(max(defaultMaxModel(limit, size, true), minSize), 10)}
}

// LimitMemory makes the Go runtime try to stay within 90 % of the container's or the machine's memory, unless it has a limit
// already, as from GOMEMLIMIT. It returns the limit in bytes, or 0 if there is none.
func LimitMemory() int64 {
	if limit := debug.SetMemoryLimit(-1); limit != math.MaxInt64 {
		return limit
	}

	limit := int64(procinfo.MemoryLimit() / 10 * 9)
	if limit > 0 {
		debug.SetMemoryLimit(limit)
	}
	return limit
}

// setMemory is LimitMemory for a program with the option --memory.
func (s *Settings) setMemory() (int64, error) {
	if s.Memory == "" {
		return LimitMemory(), nil
	}

	limit, err := parseSize(s.Memory)
	if err != nil {
		return 0, fmt.Errorf("memory %w", err)
	}
	debug.SetMemoryLimit(limit)
	return limit, nil
}

// minSize is the smallest size that is accepted: less is a mistake, such as 2 for 2GB.
const minSize = 32 << 20

// parseSize parses a number of bytes with a unit, such as 512MB or 2GiB. All units are
// powers of 1024.
func parseSize(text string) (int64, error) {
	number := strings.TrimRight(text, "BIKMGTbikmgt")
	unit := strings.ToUpper(text[len(number):])
	shift := map[string]int{"": 0, "B": 0, "K": 10, "M": 20, "G": 30, "T": 40}
	power, ok := shift[unit]
	if !ok {
		power, ok = shift[strings.TrimSuffix(strings.TrimSuffix(unit, "B"), "I")]
	}
	n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	size := n * math.Pow(2, float64(power))
	if !ok || err != nil || !(size >= minSize && size < 1<<62) {
		return 0, fmt.Errorf("must be a size of at least 32MB, such as 512MB or 2GB: %s", text)
	}
	return int64(size), nil
}

// orNone converts a limit to the convention of packages rpc and learner, where 0 means the default and a negative
// value means no limit.
func orNone[T int | time.Duration](limit T) T {
	if limit == 0 {
		return -1
	}
	return limit
}
