package api

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// Complete returns the completions of a statement at the cursor, which is a byte offset. An unknown base is no error: it has no names to
// offer.
func (s *Session) Complete(ctx context.Context, base, text string, cursor int) complete.Result {
	ctx, memory, err := s.reserveForPlan(ctx, base, text, editedTokenBytes)
	defer memory.close()
	if err != nil {
		return complete.Result{Start: cursor, End: cursor, Candidates: []complete.Candidate{}}
	}
	names := complete.Names{}
	// A base that the caller may not use is treated as unknown, so completion reveals none of its names.
	if s.authorise(completionRule, base) != nil {
		base = ""
	}
	for _, b := range s.basesWith(policy.AnyRole) {
		names.Bases = append(names.Bases, b.Name)
	}
	if sch, found := s.node.FindSchema(base); found {
		p := s.policy(sch)
		names.Schema = p.Schema(sch)
		// SHOW TRIGGERS needs the same role.
		if p.Roles.Has(auth.Export) {
			names.Triggers = describe.TriggerNames(s.node.Catalog(), sch, p.Mask)
		}
		names.Values = func(event, name, _ string) []string { return s.frequent.values(ctx, s, sch, event, name) }
	}
	return complete.Complete(text, cursor, names)
}

var completionRule = policy.Base("completion", policy.AnyRole)

// The bounds of the cache of frequent values.
const (
	frequentFor     = time.Minute            // the lifetime of an entry
	frequentTime    = 400 * time.Millisecond // the time limit of the query: somebody waits at the keyboard
	frequentEntries = 1000
	frequentValues  = 20
)

// frequentValueCache caches the most frequent values of attributes and properties, since completion requests them at each keystroke. A
// query that timed out is cached too, as an empty list.
type frequentValueCache struct {
	mu      sync.Mutex
	entries map[string]*frequentEntry
}

type frequentEntry struct {
	since time.Time
	once  sync.Once
	found []string
}

// values returns the most frequent values of an attribute, or of an event's property. It offers those of a PERSONAL attribute to nobody.
func (f *frequentValueCache) values(ctx context.Context, s *Session, sch *schema.Schema, event, name string) []string {
	table := "contacts"
	if s.masks.of(sch).CheckHistory(event) != nil {
		return nil
	}
	if event != "" {
		table = lex.Quote(event, '"')
	} else if a, ok := sch.Attr(name); !ok || a.Personal || a.ID == schema.AttrIDOf {
		return nil
	}
	key := fmt.Sprintf("%d\x00%s\x00%s", sch.Base, event, name)
	// The result depends on the caller's roles and on the mask, so callers must not share entries.
	if !s.anonymous() {
		key = fmt.Sprintf("%d/%d/%s", s.who.Revision, sch.Version, key)
	}
	e := f.entry(key)
	e.once.Do(func() {
		// Other requests wait for this entry too, so the query does not end with the request that began it.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), frequentTime)
		defer cancel()
		column := quotedName(name)
		text := fmt.Sprintf("SELECT %[1]s, count(*) FROM %[2]s WHERE %[1]s IS NOT NULL GROUP BY 1 ORDER BY 2 DESC LIMIT %[3]d", column, table, frequentValues)
		var to frequentValueSink
		// The query runs in the caller's session, and so passes all access checks.
		if _, err := s.Query(ctx, Request{Base: sch.Name, Text: text}, &to); err == nil {
			e.found = to.frequent()
		}
	})
	return e.found
}

// entry returns the entry of a key. It replaces one that has expired.
func (f *frequentValueCache) entry(key string) *frequentEntry {
	f.mu.Lock()
	defer f.mu.Unlock()
	e := f.entries[key]
	if e == nil || time.Since(e.since) > frequentFor {
		// A full cache is emptied as a whole. Its entries live only for a minute anyway.
		if f.entries == nil || len(f.entries) >= frequentEntries {
			f.entries = map[string]*frequentEntry{}
		}
		e = &frequentEntry{since: time.Now()}
		f.entries[key] = e
	}
	return e
}

// quotedName returns a name, possibly dotted, in quotes.
func quotedName(name string) string {
	parts := strings.Split(name, ".")
	for i, p := range parts {
		if p == "" {
			return lex.Quote(name, '"')
		}
		parts[i] = lex.Quote(p, '"')
	}
	return strings.Join(parts, ".")
}

// frequentValueSink collects values and their counts.
type frequentValueSink struct {
	values []string
	counts []int64
}

// Begin takes any answer of two columns.
func (t *frequentValueSink) Begin(*arrow.Schema) error { return nil }

// Record collects the rows.
func (t *frequentValueSink) Record(r arrow.Record) error {
	counts, ok := r.Column(1).(*array.Int64)
	for i := 0; ok && i < int(r.NumRows()) && len(t.values) < frequentValues; i++ {
		t.values = append(t.values, strings.Clone(r.Column(0).ValueStr(i)))
		t.counts = append(t.counts, counts.Value(i))
	}
	return nil
}

// Message is never called for a query.
func (t *frequentValueSink) Message(string) error { return nil }

// frequent returns the values, or none if they seem to be unique: then any sample would be as good.
func (t *frequentValueSink) frequent() []string {
	if len(t.counts) == frequentValues && t.counts[0] == 1 {
		return nil
	}
	return t.values
}
