package source

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
)

// Request makes the writes and merges of one tracking request look atomic to live segments. Between the write of a login and the merge of
// its visitor, a user has new traits but not yet the visitor's history and mails. That state was never true of the person, so it must cause
// no transition (an entry into or exit from a live segment), which could send a mail. So a request may hold transitions back until its
// merges are done.
//
// The calls are BeginRequest, then Identify and WriteRows for each batch, then Finish, which is required. A Request is not safe for
// concurrent use.
type Request struct {
	w               *Writer
	src             *catalog.Source
	step            *node.Step
	holds           bool     // transitions are being held back
	mergeCandidates []string // visitors that may have to be merged
	unmerged        []string // those among them that are linked, and may exist
	began           int64    // ms
	// addresses belongs to the batch that was identified last. It is nil without the option address.
	addresses *addressLinks
}

// BeginRequest starts a request. It holds nothing back yet, since most requests write once and merge nobody.
func (w *Writer) BeginRequest(src *catalog.Source) *Request {
	return &Request{w: w, src: src, step: w.node.NewStep(live.Operation{Cause: transition.Write}), began: w.Now()}
}

// Hold holds back the transitions of all further writes until the request ends.
func (r *Request) Hold() {
	if sch := r.w.node.Catalog().BaseByID(r.src.Base); sch != nil && r.w.node.HoldsTransitions(sch) {
		r.step.Hold(sch)
		r.holds = true
	}
}

// Identify is Writer.Identify within a request. It calls Hold if a merge will follow, which must be known before the rows are written.
func (r *Request) Identify(ctx context.Context, senders []Sender) (Identified, error) {
	who, err := r.w.Identify(ctx, r.src, senders)
	// Keep the candidates even after an error, since some aliases may have been written.
	r.mergeCandidates = append(r.mergeCandidates, who.Unsure...)
	r.addresses = who.addresses
	if err != nil || len(who.linked) == 0 {
		return who, err
	}
	sch, _, err := r.w.schemasOf(r.src)
	if err != nil || !r.w.node.HoldsTransitions(sch) {
		return who, err
	}
	// A linked visitor that is not in the base has nothing to merge, and is no reason to hold.
	exist, err := r.w.node.Known(ctx, sch, who.linked)
	if err != nil {
		return who, err
	}
	for i, visitor := range who.linked {
		if exist[i] || identity.IsLead(visitor) { // a lead may be created by this very request
			r.Hold()
			r.mergeCandidates = append(r.mergeCandidates, visitor) // the request that linked it may have failed before its merge
			r.unmerged = append(r.unmerged, visitor)
		}
	}
	return who, nil
}

// WriteRows is Writer.WriteRows for the batch that a request has identified last.
func (r *Request) WriteRows(ctx context.Context, m Messages) error {
	m.unmerged = r.unmerged
	if r.addresses != nil {
		m.address = r.addresses.attribute
	}
	err := r.w.WriteRows(r.step.Context(ctx), r.src, m)
	if err != nil || r.addresses == nil {
		return err
	}
	// Look for racing requests only after the write, so that at least one of two sees the other (rule 3 in address.go).
	links, err := r.addresses.leadLinksAfterWrite(ctx)
	if err != nil {
		return err
	}
	var leads Identified
	err = r.w.linkLeads(ctx, r.src, links, &leads)
	r.mergeCandidates = append(r.mergeCandidates, leads.linked...)
	return err
}

// Finish merges the request's linked visitors, and then releases its transitions. It returns no error, because the messages are durable
// already. If a merge fails, the transitions stay held while Upkeep retries it.
func (r *Request) Finish(ctx context.Context) {
	r.mergeCandidates = slices.Compact(slices.Sorted(slices.Values(r.mergeCandidates)))
	err := Patiently(ctx, func() error { return r.w.Settle(ctx, r.src, r.mergeCandidates) })
	if err != nil {
		r.w.Meter(r.src).Fail(err)
	}
	// If the queue is full, the transitions are released without the merge. The alias is still pending, so the merge itself is not lost.
	if r.mustWait(err) && r.w.unfinished.add(r) {
		return
	}
	r.end(ctx)
}

// maxHold is the longest time for which a request's transitions wait for its merges.
const maxHold = 10 * time.Minute

// mustWait says whether the request should keep holding its transitions, after its merges have returned err.
func (r *Request) mustWait(err error) bool {
	transient := err != nil && dataErrorReason(err) == ""
	return r.holds && transient && r.w.Now()-r.began < maxHold.Milliseconds()
}

// end releases the transitions. An error is only counted, because the groups end an abandoned step by themselves.
func (r *Request) end(ctx context.Context) {
	if _, err := r.step.End(ctx); err != nil {
		r.w.Meter(r.src).Fail(err)
	}
}

// maxUnfinished is how many requests of one node may wait for their merges.
const maxUnfinished = 10_000

// unfinishedRequests is a node's queue of requests that were answered, and still hold transitions because a merge has failed.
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

// finishRequests retries the merges of each queued request once, and ends those that need not wait any longer.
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
