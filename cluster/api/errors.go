package api

import (
	"context"
	"errors"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/views"
)

// userError converts whatever ended a statement into a *diag.Error that can show its place in the statement's text. It logs each
// error whose code is INTERNAL.
func (s *Service) userError(ctx context.Context, req Request, err error) error {
	if err == nil {
		return nil
	}
	var known *diag.Error
	if errors.As(err, &known) {
		if known.Code == diag.Internal {
			s.logFailure(req, known)
		}
		if sch, exists := s.node.FindSchema(req.Base); exists {
			known = views.Explain(known, sch)
		}
		return withText(withCause(ctx, known), req.Text)
	}
	var bug *answer.PanicError
	switch {
	case errors.As(err, &bug):
		// The statement is logged without its values, which may be personal data.
		s.cfg.Logger.Error("a statement panicked", "cause", bug.Cause, "statement", complete.WithoutValues(req.Text), "stack", bug.Stack)
		return diag.New(diag.Internal, diag.Span{}, "%v", bug)
	case ctx.Err() != nil, errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		// Once the context has ended, other errors are its effects, such as a failed write to the client. So report why it ended.
		if cause := context.Cause(ctx); errors.As(cause, &known) {
			return known
		}
		return diag.New(diag.Canceled, diag.Span{}, "the statement was cancelled")
	case errors.Is(err, engine.ErrShardClosed):
		return diag.New(diag.Unavailable, diag.Span{}, "the base was dropped, or the server is stopping, while the statement ran")
	case errors.Is(err, engine.ErrPoolClosed):
		return diag.New(diag.Unavailable, diag.Span{}, "%v", err)
	}
	s.logFailure(req, err)
	return diag.New(diag.Internal, diag.Span{}, "%v", err)
}

// logFailure tells the operator of an error that is not the user's fault.
func (s *Service) logFailure(req Request, err error) {
	s.cfg.Logger.Error("a statement failed", "err", err, "statement", complete.WithoutValues(req.Text))
}

// withCause replaces a plain "cancelled" by the reason, such as KILL or the time limit.
func withCause(ctx context.Context, err *diag.Error) *diag.Error {
	var why *diag.Error
	if err.Code != diag.Canceled || !errors.As(context.Cause(ctx), &why) || why == err {
		return err
	}
	// An error with a hint has more to say, such as that the write may have taken effect. Then both messages are kept.
	if err.Hint == "" {
		return why
	}
	combined := *err
	combined.Code = why.Code
	combined.Msg = why.Msg + "; " + err.Msg
	return &combined
}

// withText attaches the statement's text to an error that has a position and no text.
func withText(err *diag.Error, text string) error {
	if err.Text != "" || err.Span == (diag.Span{}) {
		return err
	}
	// Errors of the catalog are shared values, so a copy is changed.
	placed := *err
	return placed.In(text)
}

// hasCode says whether an error is a *diag.Error with a code.
func hasCode(err error, code diag.Code) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && known.Code == code
}
