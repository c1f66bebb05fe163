package proxy

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/saverecord"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// numberSaveAndRequestMix prepares r, a call of save, for the given cluster. It adds to the params a number that marks
// the files of all servers as parts of the same save, and requests a MIX. It blocks the client's connection meanwhile,
// so that no later call overtakes the save.
func (p *Proxy) numberSaveAndRequestMix(ctx context.Context, b *rpc.Batch, r outgoingCall, to *cluster) outgoingCall {
	params := mpack.NewReader(r.params)
	d := mpack.Decode(&params)
	d.Array()
	name, id := d.String(), d.String()
	actives := to.activeBackends(ctx, b)
	if d.Err() != nil || len(actives) == 0 || p.opt.Coordinator == nil {
		return r
	}

	if b != nil {
		b.Flush()
	}
	number := saverecord.Store{Coordinator: p.opt.Coordinator, Type: to.typ, Name: to.name}.Next(ctx, id)
	if number == 0 {
		return r
	}
	if len(actives) > 1 {
		p.requestMix(ctx, chooseRandom(actives, nil))
	}

	r.params = optional.SaveParams(name, id, number)
	r.deadline = time.Now().Add(p.opt.InterconnectTimeout)
	return r
}

// requestMix asks server for a MIX, and waits a short time for it, so that the saved files contain the latest updates.
func (p *Proxy) requestMix(ctx context.Context, server *backend) {
	ctx, cancel := context.WithTimeout(ctx, optional.ShareLimit)
	defer cancel()
	_, _ = p.commitPool.Call(ctx, server.addr, p.commitCounter.Add(1), optional.MethodShare, mpack.AppendArrayHeader(nil, 0))
}
