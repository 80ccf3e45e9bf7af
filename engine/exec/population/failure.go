package population

import (
	"errors"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// A relative fails if a value of one of its contacts does, as by an overflow. That fails the statement only where a row reads the
// relative, so a branch of CASE that no row reaches raises nothing (rule 4.8).

// valueFailure is the error of a relative that has failed.
type valueFailure struct{ cause *diag.Error }

func (f valueFailure) Error() string { return f.cause.Error() }

// Unwrap makes it also what all evaluators know as the failure of one row.
func (f valueFailure) Unwrap() []error { return []error{f.cause, exact.ErrOverflow} }

// failureOfValue returns an error, which may be nil, if a value has caused it, and otherwise nil. A lack of time or memory is no such error.
func failureOfValue(err error) *diag.Error {
	cause, ok := errors.AsType[*diag.Error](answer.Failure(err))
	if ok && (cause.Code == diag.Overflow || cause.Code == diag.Type || cause.Code == diag.Invalid) {
		return cause
	}
	return nil
}

// announce returns the error that evaluating this share has met. The other shares are about to exchange what they have found, so if a
// value has failed, they get that in the same round, and give the relative up too.
func (r *run) announce(err error) error {
	cause := failureOfValue(err)
	if cause == nil || r.exchange == nil {
		return err
	}
	e := &section.Encoder{B: []byte{byte(topicFailure)}}
	for _, text := range []string{string(cause.Code), cause.Msg, cause.Hint, cause.SQLState} {
		e.Bytes([]byte(text))
	}
	if _, err := r.exchange(r.ctx, e.B); err != nil {
		return err
	}
	return cause
}

// readFailure reads the message of announce, after its topic.
func readFailure(d *section.Decoder) error {
	text := func() string { return string(d.Bytes(d.Left())) }
	cause := &diag.Error{Code: diag.Code(text()), Msg: text(), Hint: text(), SQLState: text()}
	if err := d.End(); err != nil {
		return err
	}
	return cause
}

// checkUnread evaluates the statement's condition for all contacts. It returns an error if one of them reads a relative that has failed.
func checkUnread(r *run, base Base) error {
	whole := newRun(r.ctx, base, r.query)
	defer whole.lease.Release()
	if err := whole.all(); err != nil {
		return err
	}
	_, err := whole.load(&plan.Ranked{Among: r.query.Where, By: &plan.Attr{ID: schema.AttrCreatedAt, T: plan.Of(schema.KindTimestamp)}})
	return answer.Failure(err)
}
