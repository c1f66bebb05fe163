package learner

import (
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// benchmarkNode returns a server with an engine but without a port, and a
// function that executes a call of clear on it.
func benchmarkNode(b *testing.B) (*Server, func() error) {
	s, err := New(Options{Type: "stat"}, newSums)
	if err != nil {
		b.Fatal(err)
	}
	cfg := &config.Value{Kind: config.Object, Members: []config.Member{
		{Name: "window_size", Value: &config.Value{Kind: config.Integer, Int: 128}}}}
	if s.model.engine, err = newSums(cfg, engine.Env{}); err != nil {
		b.Fatal(err)
	}
	svc, _ := service.Lookup("stat")
	m, _ := svc.Method("clear")
	h := s.executor.wrapEngineHandler(m, s.model.engine.Handlers()["clear"])
	req := &rpc.Request{Params: mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), "name")}
	out := make([]byte, 0, 64)
	return s, func() error {
		_, err := h(b.Context(), req, out)
		return err
	}
}
