package main

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"
)

// receiver keeps what triggers send, once for each key.
type receiver struct {
	mu    sync.Mutex
	mails map[string]string
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var body struct {
		Type string
		Data record
	}
	var transitions []record
	if json.NewDecoder(req.Body).Decode(&body) != nil || json.Unmarshal(body.Data["transitions"], &transitions) != nil {
		http.Error(w, "the body has no transitions", http.StatusBadRequest)
		return
	}
	// How transitions are batched differs from run to run, and so do their keys and times.
	delete(body.Data, "transitions")
	delete(body.Data, "from")
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range transitions {
		key := t.text("key")
		for _, member := range []string{"key", "at", "due", "time"} {
			if t[member] != nil {
				t[member] = json.RawMessage("…")
			}
		}
		r.mails[key] = body.Type + " " + body.Data.line() + " " + t.line()
	}
}

func (r *receiver) all() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Values(r.mails))
}

// await returns all mails once there are so many, or the context has ended.
func (r *receiver) await(ctx context.Context, count int) []string {
	for len(r.all()) < count && ctx.Err() == nil {
		time.Sleep(20 * time.Millisecond)
	}
	return r.all()
}
