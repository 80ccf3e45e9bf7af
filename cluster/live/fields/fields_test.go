package fields

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// base answers each field of a contact with the field's name and the contact's id. It lacks the contact "gone".
type base struct {
	statements int
	fails      map[string]error // by the value
}

func (b *base) run(_ context.Context, q *plan.Query, emit func(arrow.Record) error) error {
	b.statements++
	ids, _ := q.Asks()
	if in, ok := q.Where.(*plan.In); ok {
		for _, v := range in.Values {
			ids = append(ids, v.S)
		}
	}
	rows := array.NewRecordBuilder(memory.DefaultAllocator, answer.AnswerSchema(q))
	for _, id := range ids {
		for i, item := range q.Items {
			if err := b.fails[item.Name+id]; err != nil {
				return err
			}
			if id != "gone" {
				rows.Field(i).(*array.StringBuilder).Append(item.Name + id)
			}
		}
	}
	return emit(rows.NewRecord())
}

var names = []string{"a", "b", "c"}

func (b *base) ask(ctx context.Context, contacts ...string) (objects []string, _ error) {
	list := &plan.Query{Limit: -1}
	for _, name := range names {
		list.Items = append(list.Items, plan.Item{Name: name, X: &plan.Attr{T: plan.Of(schema.KindText)}})
	}
	all, err := Of(ctx, list, contacts, nil, b.run)
	for _, v := range all {
		objects = append(objects, string(v.AppendJSON(nil, names)))
	}
	return objects, err
}

func TestOneStatementForABatch(t *testing.T) {
	b := &base{}
	got, err := b.ask(t.Context(), "1", "gone", "2", "", "1")
	const one, none = `{"a":"a1","b":"b1","c":"c1"}`, `{"a":null,"b":null,"c":null}`
	if want := []string{one, none, `{"a":"a2","b":"b2","c":"c2"}`, none, one}; err != nil || fmt.Sprint(got) != fmt.Sprint(want) || b.statements != 1 {
		t.Errorf("%d statements gave %s, %v", b.statements, got, err)
	}
}

func TestAFailureCostsOneValue(t *testing.T) {
	var contacts []string
	for i := range 1000 {
		contacts = append(contacts, fmt.Sprint(i))
	}
	b := &base{fails: map[string]error{"b7": diag.New(diag.Overflow, diag.Span{}, "too much")}}
	got, err := b.ask(t.Context(), contacts...)
	if err != nil || got[7] != `{"a":"a7","b":null,"c":"c7","@errors":{"b":"too much"}}` || strings.Count(fmt.Sprint(got), "null") != 1 || b.statements > 30 {
		t.Errorf("%d statements gave %.400s, %v", b.statements, fmt.Sprint(got), err)
	}
}

func TestWhatIsNotOfTheValuesEndsTheBatch(t *testing.T) {
	away, late := diag.New(diag.Unavailable, diag.Span{}, "no leader"), diag.New(diag.Limit, diag.Span{}, "out of time")
	b := &base{fails: map[string]error{"a1": away, "a2": late}}
	if _, err := b.ask(t.Context(), "1"); !errors.Is(err, away) {
		t.Errorf("without a leader: %v", err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := b.ask(ended, "2"); !errors.Is(err, late) {
		t.Errorf("after its time: %v", err)
	}
	long := strings.Repeat("x", maxTextBytes)
	if _, err := b.ask(t.Context(), long, "3"); !errors.Is(err, ErrTooLarge) {
		t.Errorf("two contacts with long texts: %v", err)
	}
	if _, err := b.ask(t.Context(), long, long); err != nil {
		t.Errorf("one contact with long texts: %v", err)
	}
}
