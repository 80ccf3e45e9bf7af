package source

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
)

// Request makes all that one request to a source writes one step for each contact, the merges of its logins included. The state
// of a user who has the traits of a login, but not yet the visitor's history and mails, was never true of that person, so no
// transition may come of it. It is used by one goroutine at a time, and Finish must end it.
type Request struct {
	w               *Writer
	src             *catalog.Source
	step            *node.Step
	holds           bool     // the step holds transitions back
	mergeCandidates []string // visitors that may have to be merged
	began           int64    // ms
	// addresses are those of the batch that was identified last; nil without the option address.
	addresses *addressLinks
}

// BeginRequest returns a request that holds nothing back yet. That is right for one that writes once and merges nobody.
func (w *Writer) BeginRequest(src *catalog.Source) *Request {
	return &Request{w: w, src: src, step: w.node.NewStep(live.Operation{Cause: transition.Write}), began: w.Now()}
}

// Hold has the transitions of all that is written from now on wait for the end of the request.
func (r *Request) Hold() {
	if sch := r.w.node.Catalog().BaseByID(r.src.Base); sch != nil && r.w.node.HoldsTransitions(sch) {
		r.step.Hold(sch)
		r.holds = true
	}
}

// Identify is Writer.Identify for a request, which holds from then on if one of the visitors is to be merged.
func (r *Request) Identify(ctx context.Context, senders []Sender) (Identified, error) {
	who, err := r.w.Identify(ctx, r.src, senders)
	r.mergeCandidates = append(r.mergeCandidates, who.Unsure...) // also after an error: some aliases may be written
	r.addresses = who.addresses
	if err != nil || len(who.linked) == 0 {
		return who, err
	}
	sch, _, err := r.w.schemasOf(r.src)
	if err != nil || !r.w.node.HoldsTransitions(sch) {
		return who, err
	}
	exist, err := r.w.node.Known(ctx, sch, who.linked)
	if err != nil {
		return who, err
	}
	for i, visitor := range who.linked {
		if exist[i] || isLead(visitor) { // a lead may be made by this very request
			r.Hold()
			r.mergeCandidates = append(r.mergeCandidates, visitor) // the request that linked it may have failed
		}
	}
	return who, nil
}

// WriteRows is Writer.WriteRows for the batch that a request has identified last.
func (r *Request) WriteRows(ctx context.Context, m Messages) error {
	err := r.w.WriteRows(r.step.Context(ctx), r.src, m)
	if err != nil || r.addresses == nil {
		return err
	}
	links, err := r.addresses.leadLinksAfterWrite(ctx)
	if err != nil {
		return err
	}
	var leads Identified
	err = r.w.linkLeads(ctx, r.src, links, &leads)
	r.mergeCandidates = append(r.mergeCandidates, leads.linked...)
	return err
}

// Finish merges the visitors of the request's logins, and then lets its transitions go. Its messages are durable whatever becomes
// of that. If a merge fails, the transitions wait while Upkeep tries it again.
func (r *Request) Finish(ctx context.Context) {
	r.mergeCandidates = slices.Compact(slices.Sorted(slices.Values(r.mergeCandidates)))
	err := Patiently(ctx, func() error { return r.w.Settle(ctx, r.src, r.mergeCandidates) })
	if err != nil {
		r.w.Meter(r.src).Fail(err)
	}
	if r.mustWait(err) && r.w.unfinished.add(r) {
		return
	}
	r.end(ctx)
}

// holdFor is how long the transitions of a request wait for its merges at most.
const maxHold = 10 * time.Minute

// mustWait says whether the request has transitions that should wait for merges that have failed with an error.
func (r *Request) mustWait(err error) bool {
	mayPass := err != nil && dataErrorReason(err) == ""
	return r.holds && mayPass && r.w.Now()-r.began < maxHold.Milliseconds()
}

func (r *Request) end(ctx context.Context) {
	if _, err := r.step.End(ctx); err != nil { // the groups end it by themselves
		r.w.Meter(r.src).Fail(err)
	}
}

// maxUnfinished is how many requests of one node may wait for their merges.
const maxUnfinished = 10_000

// unfinishedRequests are those of a node that were answered, and wait for their merges.
type unfinishedRequests struct {
	mu       sync.Mutex
	requests []*Request
}

func (u *unfinishedRequests) add(r *Request) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.requests) == maxUnfinished {
		return false
	}
	u.requests = append(u.requests, r)
	return true
}

func (u *unfinishedRequests) takeAll() []*Request {
	u.mu.Lock()
	defer u.mu.Unlock()
	all := u.requests
	u.requests = nil
	return all
}

// finishRequests tries the merges of this node's unfinished requests once more.
func (w *Writer) finishRequests(ctx context.Context) (failed error) {
	for _, r := range w.unfinished.takeAll() {
		attempt, cancel := context.WithTimeout(ctx, Patience)
		err := w.Settle(attempt, r.src, r.mergeCandidates)
		cancel()
		failed = errors.Join(failed, err)
		if !r.mustWait(err) || !w.unfinished.add(r) {
			r.end(ctx)
		}
	}
	return failed
}
