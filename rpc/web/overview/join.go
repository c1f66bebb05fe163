package overview

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

const (
	keptRounds  = 180
	keptLines   = 200
	keptPeriods = 8
	// memory is how long processes that have gone, and periods without an answer,
	// are remembered.
	memory = 600.0
	// settling is the time until all servers report a MIX.
	settling = 1.5
)

// state is what is known of a cluster. It changes only with update.
type state struct {
	cluster   activity.Cluster
	serving   activity.Cluster    // the cluster in which the known servers are registered; a promotion changes it
	processes map[string]*process // by address
	rounds    []*mixRound         // oldest first
	log       []Line              // oldest first
}

// process is what is known of one process.
type process struct {
	Process
	until    float64 // its activity is known up to this time, by its own clock
	answered float64 // when it answered last; 0: never
	lost     bool    // it was registered when it stopped answering, so it has not left
	removed  bool    // its machine was removed, so it has left even while it is registered
	unasked  bool    // it is only known from the report of its loss
	left     bool    // it has left the cluster and is not shown
}

func newState(c activity.Cluster) *state {
	return &state{cluster: c, processes: make(map[string]*process)}
}

// followPromotion forgets the servers and their rounds if the members' servers are registered in another cluster. The
// earlier ones still answer after a promotion, but as the challenger.
func (s *state) followPromotion(members []activity.Process) {
	i := slices.IndexFunc(members, func(m activity.Process) bool { return m.Kind == activity.Server })
	if i < 0 || members[i].Cluster == s.serving {
		return
	}

	if s.serving.Name != "" {
		s.rounds = nil
		maps.DeleteFunc(s.processes, func(_ string, p *process) bool { return p.Kind == activity.Server })
	}
	s.serving = members[i].Cluster
}

// questions returns the processes to ask, by address: those that are registered, and
// those that are still shown.
func (s *state) questions(members []activity.Process) []question {
	all := make(map[string]question)
	for addr, p := range s.processes {
		if !p.left {
			all[addr] = question{activity.Process{Addr: addr, Kind: p.Kind}, p.until}
		}
	}
	for _, m := range members {
		q := question{Process: m}
		if p := s.processes[m.Addr]; p != nil {
			q.since = p.until
		}
		all[m.Addr] = q
	}
	return slices.SortedFunc(maps.Values(all), func(a, b question) int { return cmp.Compare(a.Addr, b.Addr) })
}

// atOnce is the number of processes that are asked at the same time. In larger
// clusters, each process has its turn every few seconds.
const atOnce = 200

// part returns the subset of the questions to ask in the given polling round.
func part(all []question, turn int) []question {
	turns := (len(all) + atOnce - 1) / atOnce
	if turns <= 1 {
		return all
	}
	var some []question
	for i := turn % turns; i < len(all); i += turns {
		some = append(some, all[i])
	}
	return some
}

// silenced reports whether a process has stopped answering.
func (s *state) silenced(asked []question, answers []answer) bool {
	for i, q := range asked {
		if p := s.processes[q.Addr]; answers[i].err != nil && p != nil && p.State == Up && !p.left {
			return true
		}
	}
	return false
}

// update adds the answers to questions. members are the processes that are
// registered now. It returns what is new: of samples, rounds and log lines, the
// view has only those that earlier ones do not have.
func (s *state) update(now float64, members []activity.Process, asked []question, answers []answer) *View {
	registered := make(map[string]bool)
	for _, m := range members {
		registered[m.Addr] = true
	}
	children := s.children(answers)
	samples := make(map[string][]activity.Sample)
	var lines []Line
	for i, q := range asked {
		p := s.processes[q.Addr]
		if p == nil {
			p = newProcess(q.Process, now)
			s.processes[q.Addr] = p
		}
		p.unasked = false
		child, supervised := children[q.Addr]
		delete(children, q.Addr)
		a := answers[i]
		if a.err != nil {
			// A server stays in the view, because it may have data that the others lack.
			p.removed = p.removed || p.Kind != activity.Server && errors.Is(a.err, cert.ErrRevoked)
			p.silent(now, registered[q.Addr], supervised, cmp.Or(child.Reason, a.err.Error()))
			continue
		}
		samples[q.Addr] = p.answer(now, a.report)
		for _, r := range a.report.Rounds {
			s.join(now, q.Addr, r)
		}
		for _, l := range a.report.Log {
			lines = append(lines, Line{Addr: q.Addr, Line: l})
		}
	}
	for addr, c := range children {
		if s.processes[addr] == nil && c.Reason != "" {
			p := newProcess(activity.Process{Addr: addr, Kind: activity.Server}, now)
			p.State, p.Error = Away, c.Reason
			s.processes[addr] = p
		}
	}
	s.addLost(answers)
	maps.DeleteFunc(s.processes, func(addr string, p *process) bool {
		return p.State == Away && !registered[addr] && max(p.answered, p.Since) < now-memory
	})

	news := &View{Processes: s.shown(), Rounds: s.settled(now), Log: s.logged(lines)}
	for i := range news.Processes {
		p := &news.Processes[i]
		p.Samples = append([]activity.Sample{}, samples[p.Addr]...)
	}
	return news
}

// full returns everything that is known.
func (s *state) full() *View {
	v := &View{Processes: s.shown(), Rounds: []Round{}, Log: append([]Line{}, s.log...)}
	for _, r := range s.rounds {
		if r.shown {
			v.Rounds = append(v.Rounds, r.Round)
		}
	}
	return v
}

// shown returns the processes: servers, proxies, and agents.
func (s *state) shown() []Process {
	all := []Process{}
	for _, p := range s.processes {
		if !p.left {
			all = append(all, p.Process)
		}
	}
	order := []string{activity.Server, activity.Proxy, activity.Agent}
	slices.SortFunc(all, func(a, b Process) int {
		return cmp.Or(cmp.Compare(slices.Index(order, a.Kind), slices.Index(order, b.Kind)), cmp.Compare(a.Addr, b.Addr))
	})
	markLearningServer(all)
	return all
}

// markLearningServer marks the server that proxies prefer among those that work, if the model has several servers and
// a learning server.
func markLearningServer(all []Process) {
	var cluster string
	var working []*Process
	servers := 0
	for i := range all {
		p := &all[i]
		if p.Kind != activity.Server {
			continue
		}
		servers++
		if p.State == Up && p.Active {
			cluster = cmp.Or(cluster, p.LearnsIn)
			working = append(working, p)
		}
	}
	if cluster == "" || servers < 2 {
		return
	}
	first := slices.MinFunc(working, func(a, b *Process) int { return workload.CompareServers(cluster, a.Addr, b.Addr) })
	first.Learning = true
}

// children returns the cluster's servers that agents keep running, by address.
func (s *state) children(answers []answer) map[string]activity.Child {
	all := make(map[string]activity.Child)
	for _, a := range answers {
		if a.err != nil {
			continue
		}
		for _, c := range a.report.Children {
			if c.Server == s.cluster.Type+"/"+s.cluster.Name && c.State != "stopping" {
				all[c.Addr] = c
			}
		}
	}
	return all
}

// addLost adds servers that were lost before the watch began. They are polled from now on, because they may have restarted.
func (s *state) addLost(answers []answer) {
	for _, a := range answers {
		if a.err != nil {
			continue
		}
		for _, l := range a.report.Lost {
			if s.processes[l.Addr] == nil {
				p := newProcess(activity.Process{Addr: l.Addr, Kind: activity.Server}, l.At)
				p.State, p.Error, p.lost = Away, "its session has ended", true
				p.unasked = true
				s.processes[l.Addr] = p
			}
		}
	}
}

// hasUnasked reports whether addLost has added a server that was not asked since.
func (s *state) hasUnasked() bool {
	for _, p := range s.processes {
		if p.unasked {
			return true
		}
	}
	return false
}

func newProcess(m activity.Process, since float64) *process {
	p := &process{Process: Process{Addr: m.Addr, Kind: m.Kind, Since: since, Gateway: m.Type == activity.Gateway}}
	p.Away, p.Children, p.Samples = [][2]float64{}, []activity.Child{}, []activity.Sample{}
	return p
}

// answer updates a process that has answered, and returns its new samples.
func (p *process) answer(now float64, r *activity.Report) []activity.Sample {
	if p.answered > 0 && (p.State == Away || r.Started != p.Since) {
		p.Away = append(p.Away, [2]float64{p.answered, now})
	}
	p.Away = slices.DeleteFunc(p.Away, func(a [2]float64) bool { return a[1] < now-memory })
	p.Away = p.Away[max(0, len(p.Away)-keptPeriods):]
	p.State, p.Since, p.Error, p.Metrics = Up, r.Started, "", r.Metrics
	if p.Children == nil {
		p.Children = []activity.Child{}
	}
	p.until, p.answered, p.lost, p.removed, p.left = r.Until, now, false, false, false
	samples := r.Samples[max(0, len(r.Samples)-keptSamples):]
	for i := range samples {
		samples[i][0] = round(samples[i][0], 3)
	}
	p.Samples = append(p.Samples, samples...)
	p.Samples = p.Samples[max(0, len(p.Samples)-keptSamples):]
	return samples
}

// silent updates a process that does not answer. A process that stops properly
// first removes its registration, and has then left the cluster. One that was
// still registered, or that an agent keeps running, has not.
func (p *process) silent(now float64, registered, supervised bool, reason string) {
	if p.State != Away {
		p.lost = registered
		if p.answered > 0 {
			p.Since = p.answered
		}
	}
	p.State, p.Error = Away, activity.Visible(reason, 300)
	p.left = p.removed || !registered && !supervised && !p.lost
}

// mixRound is a MIX that servers have reported.
type mixRound struct {
	Round
	id    uint32
	seen  float64
	shown bool // whether a view has included the round
}

// join adds what a server reports of a MIX.
func (s *state) join(now float64, server string, r activity.Round) {
	i := slices.IndexFunc(s.rounds, func(m *mixRound) bool {
		return m.id == r.ID && m.Version == r.Version && (r.ID != 0 || m.At == r.At && m.Servers[0] == server)
	})
	if i < 0 {
		m := &mixRound{id: r.ID, seen: now, Round: Round{
			At: r.At, Took: r.Took, Bytes: r.Bytes, Version: r.Version, Examples: r.Examples, Servers: []string{server},
		}}
		at, _ := slices.BinarySearchFunc(s.rounds, m, func(a, b *mixRound) int { return cmp.Compare(a.At, b.At) })
		s.rounds = slices.Insert(s.rounds, at, m)
		return
	}
	m := s.rounds[i]
	if slices.Contains(m.Servers, server) {
		return
	}
	m.Servers = append(m.Servers, server)
	slices.Sort(m.Servers)
	m.Examples += r.Examples
	m.At, m.Took = min(m.At, r.At), max(m.Took, r.Took)
}

// settled returns the rounds that all servers have reported by now, if they were
// not returned before.
func (s *state) settled(now float64) []Round {
	rounds := []Round{}
	for _, r := range s.rounds {
		if !r.shown && min(r.At, r.seen) <= now-settling {
			r.shown = true
			rounds = append(rounds, r.Round)
		}
	}
	s.rounds = s.rounds[max(0, len(s.rounds)-keptRounds):]
	return rounds
}

// logged adds lines to the log and returns them in order.
func (s *state) logged(lines []Line) []Line {
	byTime := func(a, b Line) int { return cmp.Compare(a.At, b.At) }
	slices.SortStableFunc(lines, byTime)
	lines = append([]Line{}, lines[max(0, len(lines)-keptLines):]...)
	s.log = append(s.log, lines...)
	slices.SortStableFunc(s.log, byTime)
	s.log = slices.Clone(s.log[max(0, len(s.log)-keptLines):])
	return lines
}
