package source

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A source first finds the contacts of its messages, and then writes to them. If a contact were merged away between the two, the write would
// create it again. So MERGE CONTACT puts up a fence around its contact, on every node and for as long as it runs:
//
//   - The attempts to write that are under way know nothing of the fence. The merge waits for them, and then moves what they have written.
//   - A later attempt that comes upon the contact writes no row. It begins again when the fence is gone, and then finds the target.
//
// The merges of logins need no fence, since they are repeated until nothing is left (alias.go).

// remoteFenceLife ends the fence of a node that has died during its merge.
const remoteFenceLife = 2 * Patience

// fenceOrder names a fence between nodes.
type fenceOrder struct {
	ID      uint64
	Base    schema.BaseID
	Contact string
}

const (
	raiseFenceBroadcast node.Broadcast[fenceOrder, bool] = "raise merge fence"
	liftFenceBroadcast  node.Broadcast[fenceOrder, bool] = "lift merge fence"
)

// FenceContact keeps all sources from writing to a contact until lift is called. It must not be called within an Attempt.
func (w *Writer) FenceContact(ctx context.Context, base schema.BaseID, contact string) (lift func(), _ error) {
	if !w.node.Catalog().HadSource(base) {
		return func() {}, nil
	}
	order := fenceOrder{ID: rand.Uint64(), Base: base, Contact: contact}
	lift = func() {
		w.fences.lift(order)
		w.tellOthers(context.WithoutCancel(ctx), liftFenceBroadcast, order)
	}
	if err := w.fences.raise(ctx, order); err != nil {
		w.fences.lift(order)
		return nil, err
	}
	w.tellOthers(ctx, raiseFenceBroadcast, order)
	return lift, nil
}

// tellOthers ignores failures, because merges must go on while a node is down or runs an older program.
func (w *Writer) tellOthers(ctx context.Context, b node.Broadcast[fenceOrder, bool], order fenceOrder) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	b.AskThoseUp(ctx, w.node, order)
}

func (w *Writer) serveFences() {
	raiseFenceBroadcast.Serve(w.node, func(ctx context.Context, order fenceOrder) (bool, error) {
		time.AfterFunc(remoteFenceLife, func() { w.fences.lift(order) })
		return true, w.fences.raise(ctx, order)
	})
	liftFenceBroadcast.Serve(w.node, func(_ context.Context, order fenceOrder) (bool, error) {
		w.fences.lift(order)
		return true, nil
	})
}

// Attempt calls findAndWrite, which finds the contacts of some messages and writes to them. If it comes upon a contact that is being merged,
// it is called again after that merge.
func (w *Writer) Attempt(ctx context.Context, src *catalog.Source, findAndWrite func(context.Context) error) error {
	for {
		err := w.fences.runAttempt(ctx, src.Base, findAndWrite)
		fenced, ok := errors.AsType[fencedError](err)
		if !ok {
			return err
		}
		select {
		case <-fenced.lifted:
		case <-ctx.Done():
			return diag.New(diag.Unavailable, diag.Span{}, "%v", fenced).WithHint("send it again").Because(diag.Busy)
		}
	}
}

// fencedError ends an attempt that has come upon a fence.
type fencedError struct{ lifted <-chan struct{} }

func (fencedError) Error() string { return "a contact of the request is being merged" }

// fences has the fences and the attempts of a node. Each has a channel that is closed at its end.
type fences struct {
	mu       sync.Mutex
	standing map[fenceOrder]chan struct{}
	attempts map[chan struct{}]schema.BaseID
}

func newFences() *fences {
	return &fences{standing: map[fenceOrder]chan struct{}{}, attempts: map[chan struct{}]schema.BaseID{}}
}

// raise returns when the attempts that began before it have ended. The fence stands even after an error.
func (f *fences) raise(ctx context.Context, order fenceOrder) error {
	var earlier []chan struct{}
	f.mu.Lock()
	f.standing[order] = make(chan struct{})
	for ended, base := range f.attempts {
		if base == order.Base {
			earlier = append(earlier, ended)
		}
	}
	f.mu.Unlock()
	for _, ended := range earlier {
		select {
		case <-ended:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

func (f *fences) lift(order fenceOrder) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if lifted, ok := f.standing[order]; ok {
		close(lifted)
		delete(f.standing, order)
	}
}

func (f *fences) runAttempt(ctx context.Context, base schema.BaseID, attempt func(context.Context) error) error {
	ended := make(chan struct{})
	fenced := fencedContacts{}
	f.mu.Lock()
	f.attempts[ended] = base
	for order, lifted := range f.standing {
		if order.Base == base {
			fenced[order.Contact] = lifted
		}
	}
	f.mu.Unlock()
	defer func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.attempts, ended)
		close(ended)
	}()
	return attempt(context.WithValue(ctx, fencedKey{}, fenced))
}

// fencedContacts has the fences that stood when an attempt began. One that is lifted since still counts, because the attempt may have
// found its contact before the merge.
type fencedContacts map[string]<-chan struct{}

type fencedKey struct{}

func fencedIn(ctx context.Context) fencedContacts {
	fenced, _ := ctx.Value(fencedKey{}).(fencedContacts)
	return fenced
}

func (f fencedContacts) check(contact string) error {
	if lifted, ok := f[contact]; ok {
		return fencedError{lifted}
	}
	return nil
}

func (f fencedContacts) checkParts(parts []change.Part) error {
	if len(f) == 0 {
		return nil
	}
	for _, part := range parts {
		ids := change.ContactIDs(part)
		for i := range ids.Len() {
			if err := f.check(string(ids.At(i))); err != nil {
				return err
			}
		}
	}
	return nil
}
