package clustering

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/clustering/online"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// streams is the model of the method adaptive. All servers of a cluster add the points of each MIX to
// their common stream in the same order, and so find the same clusters.
type streams struct {
	config online.Config
	env    engine.Env

	common  *online.Stream
	unmixed online.Sample  // this server's points that have not been mixed; empty on a standalone server
	local   *online.Stream // answers queries: common, followed by unmixed
	sent    atomic.Uint64  // the clock of unmixed when the last diff was made

	parts []part // with Env.Combine: the models of all servers
}

// part is the saved model of a server.
type part struct {
	common  *online.Stream
	unmixed online.Sample
}

func newStreams(c online.Config, env engine.Env) *streams {
	m := &streams{config: c, env: env}
	m.Clear()
	return m
}

// Clear implements vectors.Model.
func (m *streams) Clear() { m.set(part{common: online.New(m.config)}, nil) }

// set replaces the model. local is the stream with all points, or nil if it has to be computed.
func (m *streams) set(p part, local *online.Stream) {
	if local == nil {
		local = p.local()
	}
	m.common, m.unmixed, m.local = p.common, p.unmixed, local
	m.sent.Store(0)
}

// local returns the common stream followed by the unmixed points.
func (p part) local() *online.Stream {
	if p.unmixed.Len() == 0 {
		return p.common
	}
	s := p.common.Clone()
	for point := range p.unmixed.Points {
		s.Add(point)
	}
	return s
}

// add adds new points.
func (m *streams) add(points []*online.Point) {
	if !m.env.Cluster {
		for _, p := range points {
			p.Draw = m.common.Sample().Draw(p.ID)
			m.common.Add(p)
		}
		return
	}
	for _, p := range points {
		p.Draw = m.unmixed.Draw(p.ID)
		m.unmixed.Add(p)
	}
	if m.unmixed.Overfull(m.config) {
		m.unmixed.Trim(m.config)
		m.local = part{m.common, m.unmixed}.local()
		return
	}
	if m.local == m.common && len(points) > 0 {
		m.local = m.common.Clone()
	}
	for _, p := range points {
		m.local.Add(p)
	}
}

// Pack implements vectors.Model: [common stream, unmixed points].
func (m *streams) Pack(b []byte) []byte {
	p := part{m.common, m.unmixed}
	if len(m.parts) > 0 {
		p = part{common: combined(m.parts)}
	}
	return p.unmixed.Append(p.common.Append(mpack.AppendArrayHeader(b, 2)))
}

// Unpack implements vectors.Model.
func (m *streams) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	d.ArrayOf(2)
	p := part{online.Read(d, m.config), online.ReadSample(d)}
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("clustering: %w", err)
	}
	switch {
	case m.env.Combine:
		return func() { m.parts = append(m.parts, p) }, nil
	case from == engine.FromPeer:
		p = part{common: p.common}
	case !m.env.Cluster:
		p = part{common: p.local()}
	}
	local := p.local()
	return func() { m.set(p, local) }, nil
}

// combined returns a stream with the points of all servers. If some were saved before a MIX and others
// after it, the newest stream already has some of the unmixed points.
func combined(parts []part) *online.Stream {
	clock := func(p part) uint64 { return p.common.Sample().Clock() }
	newest := slices.MaxFunc(parts, func(a, b part) int { return cmp.Compare(clock(a), clock(b)) })
	type identity struct {
		id   string
		draw uint32
	}
	has := map[identity]bool{}
	for p := range newest.common.Sample().Points {
		has[identity{p.ID, p.Draw}] = true
	}
	s := newest.common.Clone()
	for _, from := range parts {
		for p := range from.unmixed.Points {
			if clock(from) == clock(newest) || !has[identity{p.ID, p.Draw}] {
				s.Add(p)
			}
		}
	}
	return s
}

// Status implements vectors.Model.
func (m *streams) Status(set func(key, value string)) {
	set("num_points", strconv.Itoa(m.local.Sample().Len()))
	set("num_clusters", strconv.Itoa(m.local.Len()))
	if n := m.local.IgnoredFeatures(); n > 0 {
		set("ignored_features", strconv.Itoa(n))
	}
}
