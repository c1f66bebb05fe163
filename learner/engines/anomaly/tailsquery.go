package anomaly

import (
	"context"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// query returns the handler of a method that scores a datum without learning it. In a cluster, the server
// that would learn the datum answers, because only that server knows the latest points of its series.
func (t *tailsEngine) query(method string, appendResult func(out []byte, score float64, s *tailsCall) []byte) engine.Handler {
	return func(c *engine.Call) error {
		s := t.newCall()
		defer t.calls.Put(s)
		encoded := c.Args
		if err := t.readDatum(&c.Args, s); err != nil {
			return err
		}
		options := wire.ReadScoring(c.Args)

		if t.peers != nil && !options.Forwarded {
			answer, elsewhere := t.askOwner(c, s, method, encoded, options)
			if answer != nil {
				c.Out = append(c.Out, answer...)
				return nil
			}
			options.Alone = options.Alone || elsewhere
		}

		s.scratch.ExplainFrom(options.Threshold)
		defer s.scratch.ExplainFrom(0) // other calls reuse the scratch

		scoreOf := t.Score
		if options.Alone {
			scoreOf = t.ScoreAlone
		}
		c.RLock()
		score, err := scoreOf(&s.datum, t.now(), &s.scratch)
		if err == nil {
			c.Out = appendResult(c.Out, score, s)
		}
		return err
	}
}

// askOwner reports whether another server owns the series of a datum, and returns its answer unless it has failed. A datum that is
// not valid has no answer, so that this server reports the error.
func (t *tailsEngine) askOwner(c *engine.Call, s *tailsCall, method string, encoded mpack.Reader, options wire.Scoring) (answer []byte, elsewhere bool) {
	key, err := t.route(c, s)
	if err != nil || key == nil {
		return nil, false
	}

	ctx, cancel := context.WithTimeout(c.Context, patience)
	defer cancel()
	owners, err := t.peers.Owners(ctx, key, 1)
	if err != nil || owners[0].Self {
		return nil, false
	}
	object, err := encoded.Object()
	if err != nil || t.isSilent(owners[0]) {
		return nil, true
	}

	options.Forwarded = true
	answer, err = t.peers.Call(ctx, owners[0], method, object, options.Append(nil))
	if err == nil {
		return answer, true
	}
	if ctx.Err() != nil && c.Context.Err() == nil {
		t.silent.Store(owners[0].ID, t.now().Add(avoidance))
	}
	return nil, true
}

func appendScore(out []byte, score float64, _ *tailsCall) []byte {
	return mpack.AppendFloat64(out, score)
}

func appendExplanation(out []byte, score float64, s *tailsCall) []byte {
	return s.scratch.AppendReasons(mpack.AppendFloat64(mpack.AppendArrayHeader(out, 2), score))
}
