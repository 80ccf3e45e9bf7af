package api

import (
	"context"
	"io"
	"strings"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// This file says which place a request takes among the writes of the node. See admission.WriteQueue.

// The kinds of writes that are no statements.
const (
	batchKind = "batch"
	blockKind = "block" // of a COPY
	fillKind  = "fill"  // the rows of a list or a static segment
)

// writeVerbs has the first words of the statements that write rows. Each is a kind of its own. Definitions and administration take no
// place. Opt-outs and erasures do, but are never refused.
var writeVerbs = []struct {
	verb        string
	isRefusable bool
}{
	{"INSERT", true}, {"UPSERT", true}, {"TRACK", true}, {"UPDATE", true}, {mergeVerb, true}, {"SUBSCRIBE", true},
	{"UNSUBSCRIBE", false}, {"DELETE", false},
}

const mergeVerb = "MERGE"

// statementCost is admission.Write.Cost of a statement's text.
const statementCost = 8

// writeOfStatement describes a statement by its first word, and says whether it writes.
func writeOfStatement(req *Request) (w admission.Write, writes bool) {
	word := firstWord(req.Text)
	for _, v := range writeVerbs {
		if !strings.EqualFold(word, v.verb) {
			continue
		}
		w = admission.Write{Kind: v.verb, Bytes: int64(len(req.Text)) + sizeOfValues(req.Params), Cost: statementCost}
		if v.isRefusable {
			w.MaxWait = admission.StatementWait
		}
		return w, true
	}
	return w, false
}

func firstWord(text string) string {
	for at := 0; at < len(text); {
		lexeme := lex.LexemeAt(text, at)
		if lexeme.Kind != lex.EOF {
			return text[lexeme.Start:lexeme.End]
		}
		at = max(at+1, lexeme.End)
	}
	return ""
}

func sizeOfValues(values map[string]schema.Value) (bytes int64) {
	for _, v := range values {
		bytes += int64(len(v.S))
		for _, element := range v.Set {
			bytes += int64(len(element))
		}
	}
	return bytes
}

func writeOfBlocks(blocks ...intake.Block) admission.Write {
	w := admission.Write{Kind: blockKind, Cost: 1, MaxWait: admission.RowsWait}
	for _, b := range blocks {
		w.Bytes += int64(len(b.Change))
	}
	return w
}

// enterStatement takes the place of a statement that writes. For any other it returns nil, which may be left too.
func enterStatement(ctx context.Context, s *Session, req *Request) (*admission.Place, error) {
	w, writes := writeOfStatement(req)
	if !writes {
		return nil, nil
	}
	return enterWrite(ctx, s, req.Base, w)
}

func enterWrite(ctx context.Context, s *Session, base string, w admission.Write) (*admission.Place, error) {
	w.Base = queuedBase(s, base)
	return node.WriteQueue(s.node).Enter(ctx, w)
}

// enterBatch takes the place of a batch, and may replace its Body.
func enterBatch(ctx context.Context, s *Session, req *intake.Request) (leave func(), _ error) {
	// A file has no sender to wait for, and its reader must keep the random access.
	if _, isFile := req.Body.(io.ReaderAt); isFile && req.Options.Size > 0 {
		place, err := enterWrite(ctx, s, req.Base, admission.Write{Kind: batchKind, Bytes: req.Options.Size, Cost: 1})
		return place.Leave, err
	}
	body, err := enterWithRows(ctx, s, req.Base, batchKind, req.Body, req.Size)
	if err != nil {
		return nil, err
	}
	req.Body = body
	return body.Close, nil
}

// enterWithRows takes the place of a request with a body of rows. size is at most 0 if it is not known.
func enterWithRows(ctx context.Context, s *Session, base, kind string, body io.Reader, size int64) (*admission.Body, error) {
	w := admission.Write{Base: queuedBase(s, base), Kind: kind, MaxWait: admission.RowsWait}
	return node.WriteQueue(s.node).EnterWithBody(ctx, w, body, size)
}

// NoteShed tells the queue of writes that a frontend has had no room for the body of a request to a base.
func (s *Session) NoteShed(base string) { node.WriteQueue(s.node).NoteShed(queuedBase(s, base)) }

// queuedBase returns the base in whose share a write waits. A statement is authorised only after it is parsed, and a stranger must not
// be able to fill the lanes of a tenant.
func queuedBase(s *Session, base string) schema.BaseID {
	sch, found := s.node.FindSchema(base)
	if !found || s.rolesOn(sch.Base) == 0 {
		return admission.NoBase
	}
	return sch.Base
}
