package proxy

import (
	"bytes"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// discardedReply is a client that ignores its answer.
type discardedReply struct{}

func (discardedReply) Send(*rpc.Batch, []byte) {}
func (discardedReply) Fail(*rpc.Batch, error)  {}

func TestCopiesOfAConsumerKeepItsAffinity(t *testing.T) {
	classifier, _ := service.Lookup("classifier")
	train, _ := classifier.Method("train")

	for scores := range 2 {
		params := mpack.AppendArrayHeader(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), "ads"), 0)
		params = positions.Request{Epoch: 1, Ranges: []positions.Range{{Source: "clicks"}}}.Append(params)
		want := bytes.Clone(positions.Affinity(params))

		c := &modelComparison{p: &Proxy{}}
		challenger := &trafficMirror{comparison: c, queue: make(chan *mirroredCallCopy, 1)}
		c.mirrors[1] = challenger
		call := outgoingCall{m: forwardedMethod{Method: train}, params: params, key: want}
		o := mirroredClientCall{outgoingCall: call, client: discardedReply{}, comparison: c, executingCluster: "ads", wantsReport: true}
		o.Send(nil, mpack.AppendNil(trial.Report{Scores: make([]trial.Score, scores)}.Begin(nil)))

		if got, err := (<-challenger.queue).routingKey(); err != nil || !bytes.Equal(got, want) {
			t.Errorf("with %d scores, the copy has the key %x, %v; want %x", scores, got, err, want)
		}
	}
}
