package dump

import (
	"errors"
	"strings"
	"unicode"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// A definition that was valid may not be made again: a window with a fixed beginning passes the KEEP of its events, or a later name
// makes one of its own ambiguous. The script keeps such a statement, since a base without it is another base, and says that it will fail.

// noteRefusal says before the next statement why it would be refused, if it would. what is its kind and its name.
func (s *script) noteRefusal(what string, err error) {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || known.Code == diag.Unavailable || known.Code == diag.Forbidden {
		return
	}
	s.warn("the script stops at the " + what + ", until you change that: " + known.Msg)
}

// noteOlderTimes says before the statement of a segment that it would make one with another meaning, if it would.
func (s *script) noteOlderTimes(seg *schema.Segment) {
	if bind.HasOlderTimes(seg, s.Schema) {
		s.warn("the script changes the meaning of " + name(seg.Name) + ": " + bind.OlderTimes + "; a new one does the opposite, so compare the time itself")
	}
}

// warn gives a warning, and writes it before the next statement.
func (s *script) warn(warning string) {
	oneLine := strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, warning)
	s.comment("Warning: " + oneLine)
	s.Warn(oneLine)
}

// segmentRefusal binds the conditions of a segment or a waterfall, or the expression of a named value.
func (s *script) segmentRefusal(seg *schema.Segment) error {
	if seg.Static() {
		return nil
	}
	texts := []string{seg.Text}
	if seg.Value {
		texts = []string{"(" + seg.Text + "\n) IS NULL"}
	}
	for _, part := range seg.Parts {
		texts = append(texts, part.Text)
	}
	opt := s.bindOptions()
	if seg.Live() {
		opt.Segment = seg
	}
	for _, text := range texts {
		if text == "" {
			continue
		}
		cond, err := parse.Condition(text)
		if err == nil {
			_, err = s.Bind(&ast.Count{Where: cond}, s.Schema, opt)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// triggerRefusal binds the expressions of a trigger.
func (s *script) triggerRefusal(t *catalog.Trigger) (err error) {
	var fields []ast.Item
	if t.Select != nil {
		fields, err = bind.ParseFields(t.Select.Text)
		if err != nil {
			return err
		}
	}
	switch {
	case t.OnEvent != nil:
		var on *ast.TriggerEvent
		on, err = t.OnEvent.Tree()
		if err == nil {
			_, err = bind.StoreEventTrigger(on, fields, s.Schema, s.bindOptions())
		}
	case len(fields) > 0:
		_, _, err = bind.StoredFields(fields, s.Schema, s.bindOptions())
	}
	return err
}

func (s *script) bindOptions() bind.Options { return bind.Options{Clock: s.Clock, Tables: s.Tables} }
