package node

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/exec/wire"
	"github.com/musterdb/muster/query/diag"
)

// The serving end of a read: another node coordinates a statement, and this one evaluates a fragment of it. The coordinator's end is
// in fragment_remote.go, and the messages are in fragment_wire.go.

func (n *Node) serveReads() {
	stampInspection.serve(n)
	contactInspection.serve(n)
	eventsInspection.serve(n)
	contactSetsInspection.serve(n)
	fewValuesInspection.serve(n)
	textsInspection.serve(n)
	knownInspection.serve(n)
	scalarsInspection.serve(n)
	hashesInspection.serve(n)
	markedInspection.serve(n)
	deletionsInspection.serve(n)
	erasedKeysInspection.serve(n)
	latestErasureInspection.serve(n)
	erasedInspection.serve(n)
	marksInspection.serve(n)
	recentIDsInspection.serve(n)
	holdersInspection.serve(n)
	formerHoldersInspection.serve(n)
	recipientsInspection.serve(n)
	addressesInspection.serve(n)
	addressCountsInspection.serve(n)
	n.serveRecord()
	stayingInspection.serve(n)
	statsInspection.serve(n)
	usageInspection.serve(n)
	segmentSinceInspection.serve(n)
	keptInspection.serve(n)
	transitionsInspection.serve(n)
	listingInspection.serve(n)
	liveCountInspection.serve(n)
	if n.network == nil {
		return
	}
	n.network.Handle(readStream, func(ctx context.Context, s *peer.Stream) error {
		if !n.isOpen() {
			return replica.ErrClosed
		}
		err := n.serveFragment(ctx, s)
		if err != nil && (ctx.Err() != nil || n.pool.Closed()) { // the node is stopping, so the coordinator should try another
			return replica.ErrClosed
		}
		return err
	})
}

// servedFragment is a local fragment whose output goes to a coordinator on another node.
type servedFragment struct {
	*localFragment
	stream *peer.Stream
	others int // fragments
	nodes  wire.Nodes
}

func (n *Node) serveFragment(ctx context.Context, s *peer.Stream) error {
	var req readRequest
	if err := s.Recv(&req); err != nil {
		return err
	}
	t, nodes, err := n.receiveTask(ctx, &req)
	if errors.Is(err, wire.ErrUnknown) {
		return diag.New(diag.Unavailable, diag.Span{}, "the node %s cannot answer: %v", n.member.NameOf(n.id), err).
			WithHint("send the statement again when all nodes are upgraded")
	} else if err != nil {
		return err
	}
	// The fragment's memory counts against this node's limit, not the coordinator's.
	p := &servedFragment{&localFragment{task: t, n: n, of: req.Groups, first: req.First}, s, req.Shares - 1, nodes}
	n.openReservation(ctx, t)
	defer t.memory.ReleaseAll()
	defer p.close()
	err = n.guardMemory(ctx, t, p.serve)
	// The client talks to the coordinator, and must learn which node is overloaded.
	if refusal, ok := errors.AsType[*diag.Error](err); ok && refusal.Reason == diag.Overloaded {
		named := *refusal
		named.Msg = "on the node " + n.member.NameOf(n.id) + ", " + named.Msg
		return &named
	}
	return err
}

func (p *servedFragment) serve(ctx context.Context) (err error) {
	// Evaluation begins without waiting for the coordinator, which closes the stream if another fragment fails.
	_, err = p.confirm(ctx)
	if err == nil {
		err = p.send(&readMessage{Done: true})
	}
	if err == nil && p.relative() {
		err = p.sendRounds(ctx)
	}
	if err == nil && p.op == opNumberedSend {
		err = p.sendPartial(ctx)
	}
	switch {
	case err != nil:
		return err
	case p.op.sequential():
		return p.sendScans(ctx)
	}
	return p.sendPartial(ctx)
}

func (n *Node) receiveTask(ctx context.Context, req *readRequest) (*task, wire.Nodes, error) {
	if req.Op == 0 || req.Op >= opEnd {
		return nil, nil, fmt.Errorf("%w: read operation %d", wire.ErrUnknown, req.Op)
	}
	sch, err := n.receiveSchema(req.Schema)
	if err != nil {
		return nil, nil, err
	}
	held := n.Tables(sch)
	if len(req.Lookups) > 0 {
		held, err = decodeLookups(req.Lookups, sch)
		if err != nil {
			return nil, nil, err
		}
	}
	q, nodes, err := wire.Decode(req.Plan, held)
	if errors.Is(err, wire.ErrOtherTable) { // a catalog that is behind catches up sooner than a large table is sent
		waiting, cancel := context.WithTimeout(ctx, localCatchUpWait)
		defer cancel()
		if n.meta.ReadIndex(waiting) == nil {
			q, nodes, err = wire.Decode(req.Plan, n.Tables(sch))
		}
	}
	if err != nil {
		return nil, nil, err
	}
	return &task{op: req.Op, query: q, schema: sch, targets: targetGroups(q, sch), demand: req.Demand, lends: true}, nodes, nil
}

// send adds the progress to a message, since the coordinator may stop reading after any of them.
func (p *servedFragment) send(m *readMessage) error {
	m.Progress = p.n.progressOf(p.groups...)
	return p.stream.Send(m)
}

func (p *servedFragment) sendOutput(id groupID, out output) error {
	buffer := takeBuffer()
	defer recycleBuffer(buffer)
	m, err := encodeOutput(buffer, id, out)
	if err != nil {
		return err
	}
	return p.send(m)
}

// sendRounds finds the relatives. In each round it sends this fragment's contribution, and receives one from every other fragment.
func (p *servedFragment) sendRounds(ctx context.Context) error {
	var exchange population.Exchange
	if p.others > 0 {
		exchange = func(_ context.Context, own []byte) (others [][]byte, err error) {
			for err = p.stream.Send(&readMessage{Round: own}); err == nil && len(others) < p.others; {
				var m readMessage
				err = p.stream.Recv(&m)
				others = append(others, m.Round)
			}
			return others, err
		}
	}
	if err := p.resolve(ctx, exchange); err != nil {
		return err
	}
	return p.send(&readMessage{Done: true})
}

// sendPartial evaluates all groups and sends the result. A worker may block in Send, but never for a slow client: the coordinator
// takes all records before it answers.
func (p *servedFragment) sendPartial(ctx context.Context) error {
	out, err := p.evaluate(ctx, func(id groupID, rec arrow.Record) error { return p.sendOutput(id, output{record: rec}) })
	if err == nil && out.table != nil {
		err = out.table.Send(func(rec arrow.Record) error { return p.sendOutput(0, output{record: rec}) })
	}
	last := &readMessage{Done: true, Rows: out.rows, GroupRows: out.groupRows, Overall: population.EncodeOverall(out.overall), Boundaries: out.boundaries}
	if err == nil && out.explanation != nil {
		last.Explanation, err = wire.EncodeAnswer(out.explanation, p.nodes)
	}
	if err != nil {
		return err
	}
	return p.send(last)
}

// sendScans sends the output of one group after the other, each ended by Done.
func (p *servedFragment) sendScans(ctx context.Context) error {
	// The fragment as a whole never needs to send more rows than the LIMIT.
	left := p.query.Limit
	for _, id := range p.of {
		if !slices.Contains(p.targets, id) {
			continue
		}
		err := p.scanGroup(ctx, id, left, func(out output) error {
			if left > 0 && p.op == opRows {
				left -= out.record.NumRows()
			}
			return p.sendOutput(id, out)
		})
		if err == nil {
			err = p.send(&readMessage{Done: true})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
