package node

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/storage/schema"
)

// A round makes the first attempt for the parts of several small writes. The commands for one shard become one entry of its group's
// log, which has an outcome for each. Every further attempt is the write's own, under its own context and its own producers.

// smallWrite is the parts of a write of a few rows.
type smallWrite struct {
	parts []*groupWrite
	bytes int64
	sent  time.Time // by the gatherer

	caller  context.Context
	pending atomic.Int32  // parts whose attempt has not ended
	tried   chan struct{} // closed when none is left; the round no longer touches the parts then
}

// proposeSmall is proposeAll for a write that may share entries with others. After an error the parts must not be read: their
// caller has given up while a round has them.
func (n *Node) proposeSmall(ctx context.Context, parts []*groupWrite, bytes int64) error {
	for _, part := range parts {
		n.beginWrite(part)
	}
	w := &smallWrite{parts: parts, bytes: bytes, caller: ctx, tried: make(chan struct{})}
	w.pending.Store(int32(len(parts)))
	if !n.gatherer.enter(w) {
		defer n.gatherer.leave(w)
		n.sendAll(ctx, parts)
		return nil
	}

	select {
	case <-w.tried:
	case <-ctx.Done():
		go func() { // its producers are in use until the round has ended
			<-w.tried
			n.gatherer.leave(w)
			for _, part := range parts {
				n.endWrite(context.Background(), part)
			}
		}()
		return refusal(ctx.Err())
	}
	n.gatherer.leave(w)

	var retrying sync.WaitGroup
	for _, part := range parts {
		if part.tried && part.err == nil && part.answer.Refusal == nil {
			n.endWrite(ctx, part)
		} else {
			retrying.Go(func() { n.sendWrite(ctx, part) })
		}
	}
	retrying.Wait()
	return nil
}

// sharedWrite is one request for parts of several writes, each with one command, or for a single part of any kind.
type sharedWrite struct {
	groupWrite
	parts  []*groupWrite
	owners []*smallWrite // of each part

	kind    entryKind
	earlier *sharedWrite // the request before it for the same group that may get more parts
}

// entryKind is what the commands of an entry have in common, so that nothing but their own rows could have one refused and not the
// other.
type entryKind struct {
	rows     schemaRef
	critical bool
	events   bool // a shard applies an entry faster that has nothing else
}

// sharedWrites holds empty requests with the memory of their lists.
var sharedWrites = sync.Pool{New: func() any { return new(sharedWrite) }}

// sendRound tries all parts of some writes once.
func (n *Node) sendRound(writes []*smallWrite) {
	shared := shareEntries(writes)
	// The entries of groups that this node leads mostly go straight into their logs, and the groups hand out the answers. A goroutine
	// for each would cost as much as its proposal.
	var proposed sync.WaitGroup
	var rest []*sharedWrite
	for _, s := range shared {
		proposed.Add(1)
		answered := func(a writeAnswer, err error) {
			s.finish(a, err)
			proposed.Done()
		}
		if !n.tryWriteHere(s.Group, &s.Request, answered) {
			proposed.Done()
			rest = append(rest, s)
		}
	}
	if len(rest) > 0 {
		n.callLeaders(writes, rest)
	}
	proposed.Wait()
	for _, s := range shared {
		s.recycle()
	}
}

// callLeaders sends some requests of a round's writes as calls, and returns when all have ended.
func (n *Node) callLeaders(writes []*smallWrite, shared []*sharedWrite) {
	// One caller that gives up must not cancel the writes of others.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		defer cancel()
		for _, w := range writes {
			select {
			case <-w.caller.Done():
			case <-ctx.Done():
				return
			}
		}
	}()

	var sending sync.WaitGroup
	bundles := map[string][]*sharedWrite{}
	sendOne := func(s *sharedWrite) { s.finish(writeCall.CallOnce(ctx, n.router, s.Group, s.Request)) }
	for _, s := range shared {
		if node := n.bundleNodeOf(&s.groupWrite); node != "" {
			bundles[node] = append(bundles[node], s)
		} else {
			n.senders.start(&sending, func() { sendOne(s) })
		}
	}
	for node, bundle := range bundles {
		n.senders.start(&sending, func() {
			if len(bundle) == 1 {
				sendOne(bundle[0])
				return
			}
			requests := make([]*groupWrite, len(bundle))
			for i, s := range bundle {
				requests[i] = &s.groupWrite
			}
			n.sendBundle(ctx, node, requests)
			for _, s := range bundle {
				s.distribute()
			}
		})
	}
	sending.Wait()
}

// shareEntries returns the requests of a round. Parts of one kind share one.
func shareEntries(writes []*smallWrite) []*sharedWrite {
	all := make([]*sharedWrite, 0, schema.Groups)
	var latest [schema.Groups]*sharedWrite
	for _, w := range writes {
		for _, part := range w.parts {
			commands := part.Request.Commands
			if len(commands) > 1 {
				all = append(all, newSharedWrite(w, part))
				continue
			}
			kind := entryKind{part.Request.Rows, commands[0].Critical, fsm.OnlyEvents(commands[0].Kind, commands[0].Payload)}
			if s := latest[part.Group].ofKind(kind); s != nil {
				s.add(w, part)
				continue
			}
			s := newSharedWrite(w, part)
			s.kind = kind
			s.earlier = latest[part.Group]
			latest[part.Group] = s
			all = append(all, s)
		}
	}
	return all
}

// ofKind returns the request of a kind among this one, which may be nil, and the earlier ones.
func (s *sharedWrite) ofKind(kind entryKind) *sharedWrite {
	for s != nil && s.kind != kind {
		s = s.earlier
	}
	return s
}

// newSharedWrite returns the request of one part.
func newSharedWrite(owner *smallWrite, part *groupWrite) *sharedWrite {
	s := sharedWrites.Get().(*sharedWrite)
	commands := append(s.Request.Commands, part.Request.Commands...)
	s.forGroup = part.forGroup
	s.Request.Commands = commands
	s.parts = append(s.parts, part)
	s.owners = append(s.owners, owner)
	return s
}

// recycle is called when the round has ended.
func (s *sharedWrite) recycle() {
	commands, parts, owners := s.Request.Commands, s.parts, s.owners
	clear(commands)
	clear(parts)
	clear(owners)
	*s = sharedWrite{parts: parts[:0], owners: owners[:0]}
	s.Request.Commands = commands[:0]
	sharedWrites.Put(s)
}

func (s *sharedWrite) add(owner *smallWrite, part *groupWrite) {
	commands := s.Request.Commands
	next := part.Request.Commands[0]
	next.NotBefore = max(next.NotBefore, commands[len(commands)-1].NotBefore) // that of an entry's last command counts
	s.Request.Commands = append(commands, next)
	s.Request.OneEntry = true
	s.parts = append(s.parts, part)
	s.owners = append(s.owners, owner)
}

// finish ends the attempt of a request.
func (s *sharedWrite) finish(a writeAnswer, err error) {
	s.answer = a
	s.err = err
	s.tried = true
	s.distribute()
}

// distribute tells each part what became of it.
func (s *sharedWrite) distribute() {
	outcomes := s.answer.Outcomes
	for i, part := range s.parts {
		switch {
		case !s.tried: // a bundle left it without an answer
			part.Request.Again = s.Request.Again
		case len(s.parts) > 1 && len(outcomes) == 0 && s.answer.isOvertaken(): // only some parts are, so each is sent by itself
		case len(s.parts) == 1 || len(outcomes) == 0 || s.err != nil: // what happened, happened to all
			part.tried = true
			part.err = s.err
			part.answer.Refusal = s.answer.Refusal
			if len(s.parts) == 1 {
				part.answer = s.answer
			}
		case i < len(outcomes):
			part.tried = true
			part.answer = writeAnswer{Outcomes: outcomes[i : i+1], Index: s.answer.Index}
			if i == len(outcomes)-1 { // an entry ends at its first refusal
				part.answer.Refusal = s.answer.Refusal
			}
		default: // it stands after a refusal, took no effect, and is sent by itself
		}
		if owner := s.owners[i]; owner.pending.Add(-1) == 0 {
			close(owner.tried)
		}
	}
}
