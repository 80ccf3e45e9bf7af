package node

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/exec/wire"
)

// remoteFragment is the coordinator's end of a fragment that another node reads (fragment_serve.go). It implements openFragment over
// one stream, whose messages fragment_wire.go describes.
type remoteFragment struct {
	openRead *openRead
	index    int // of its fragment
	encode   func() (wire.Encoded, error)

	open   context.Context // of the stream, which outlives the steps
	end    context.CancelCauseFunc
	stream *peer.Stream
	sent   wire.Encoded
}

func newRemoteFragment(ctx context.Context, r *openRead, index int, encode func() (wire.Encoded, error)) *remoteFragment {
	p := &remoteFragment{openRead: r, index: index, encode: encode}
	p.open, p.end = context.WithCancelCause(ctx)
	return p
}

// endIfReplaced ends the stream if its node freezes and is replaced before stop is called. It is for the steps after which the read
// can be repeated elsewhere. A scan that has sent rows cannot, so it waits for the node as long as the connection lasts.
func (p *remoteFragment) endIfReplaced() (stop func()) {
	s := p.openRead.fragments[p.index]
	return p.openRead.n.router.CancelIfReplaced(s.node, s.of, p.end)
}

// endWith ends the stream if the context of a step ends before stop is called.
func (p *remoteFragment) endWith(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { p.end(nil) })
}

func (p *remoteFragment) confirm(ctx context.Context) (progress, error) {
	defer p.endWith(ctx)()
	defer p.endIfReplaced()()
	// The first request names the schema and the look-ups by their versions. A node that has others gets them in full.
	wholeSchema, wholeTables := false, false
	for {
		if err := p.request(wholeSchema, wholeTables); err != nil {
			return nil, rpc.ExplainReplaced(p.open, err)
		}
		switch m, err := p.receive(ctx); {
		case errors.Is(err, errOtherSchema) && !wholeSchema:
			wholeSchema = true
		case errors.Is(err, wire.ErrOtherTable) && !wholeTables:
			wholeTables = true
		default:
			return m.Progress, err
		}
	}
}

// request opens a new stream and sends the task.
func (p *remoteFragment) request(wholeSchema, wholeTables bool) (err error) {
	r, s := p.openRead, p.openRead.fragments[p.index]
	req := readRequest{Op: r.op, Groups: s.of, Shares: len(r.fragments), First: p.index == 0, Demand: r.demand}
	if wholeTables {
		p.sent, err = wire.Encode(r.query, true)
	} else {
		p.sent, err = p.encode()
	}
	if err == nil && wholeTables {
		req.Lookups, err = encodeLookups(p.sent.Lookups)
	}
	if err != nil {
		return err
	}
	req.Plan = p.sent.Bytes
	req.Schema, err = r.n.sendSchema(r.schema, wholeSchema)
	if err != nil {
		return err
	}
	p.stream, err = r.n.network.Open(p.open, s.node, readStream)
	if err != nil {
		return err
	}
	return p.stream.Send(&req)
}

func (p *remoteFragment) receive(ctx context.Context) (m readMessage, err error) {
	err = p.stream.Recv(&m)
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("%w: the answer ends early", peer.ErrBroken)
	}
	m.Progress.noteIndexes(ctx)
	return m, rpc.ExplainReplaced(p.open, err)
}

// step calls handle with each message up to the one that ends a step, and returns that.
func (p *remoteFragment) step(ctx context.Context, handle func(*readMessage) error) (readMessage, error) {
	defer p.endWith(ctx)()
	for {
		m, err := p.receive(ctx)
		if err == nil && !m.Done {
			err = handle(&m)
		}
		if err != nil || m.Done {
			return m, err
		}
	}
}

func (p *remoteFragment) resolve(ctx context.Context, exchange population.Exchange) error {
	defer p.endIfReplaced()()
	// The coordinator relays each round: it takes this fragment's contribution, and sends back those of all others.
	_, err := p.step(ctx, func(m *readMessage) error {
		others, err := exchange(ctx, m.Round)
		for i := 0; i < len(others) && err == nil; i++ {
			err = p.stream.Send(&readMessage{Round: others[i]})
		}
		return rpc.ExplainReplaced(p.open, err)
	})
	return err
}

func (p *remoteFragment) evaluate(ctx context.Context, add func(groupID, arrow.Record) error) (partial, error) {
	if !p.openRead.op.sequential() { // a send counts its rows when it can no longer begin anew
		defer p.endIfReplaced()()
	}
	last, err := p.step(ctx, func(m *readMessage) error {
		return m.decodeOutput(func(got output) error { return add(m.Group, got.record) })
	})
	out := partial{rows: last.Rows, groupRows: last.GroupRows, boundaries: last.Boundaries}
	if err == nil {
		out.overall, err = population.DecodeOverall(last.Overall)
	}
	if err == nil && last.Explanation != nil {
		out.explanation, err = wire.DecodeAnswer[engine.Explanation](last.Explanation, p.sent.Nodes, p.openRead.n.Tables(p.openRead.schema))
	}
	return out, err
}

// scanGroup reads the next group's output from the stream. The other node sends ahead, as far as flow control lets it.
func (p *remoteFragment) scanGroup(ctx context.Context, _ groupID, _ int64, use func(output) error) error {
	_, err := p.step(ctx, func(m *readMessage) error { return m.decodeOutput(use) })
	return err
}

func (p *remoteFragment) close() {
	if p.stream != nil {
		p.stream.Close()
	}
	p.end(nil)
}
