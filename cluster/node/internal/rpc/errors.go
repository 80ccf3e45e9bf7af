package rpc

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"syscall"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/diag"
)

var routingErrors = []error{
	replica.ErrNotLeader, replica.ErrOutcomeUnknown, replica.ErrClosed, replica.ErrPoisoned, replica.ErrFatal,
	engine.ErrShardClosed, engine.ErrPoolClosed, peer.ErrUnreachable, peer.ErrBroken,
}

// Misrouted says whether another replica, or the same one a little later, may answer what failed with an error.
func Misrouted(err error) bool {
	return err != nil && slices.ContainsFunc(routingErrors, func(target error) bool { return errors.Is(err, target) })
}

// MayHaveTakenEffect says whether an attempt that failed may have been carried out all the same.
func MayHaveTakenEffect(err error) bool {
	return errors.Is(err, replica.ErrOutcomeUnknown) || errors.Is(err, peer.ErrBroken)
}

// FirstError returns one error of several: they mostly have one cause. One that leaves an outcome open comes before the others, which
// would let a client take its batch for unwritten.
func FirstError(errs []error) error {
	if i := slices.IndexFunc(errs, IsOutcomeUnknown); i >= 0 {
		return errs[i]
	}
	return cmp.Or(errs...)
}

// IsOutcomeUnknown says whether an error tells the user that a write may have taken effect.
func IsOutcomeUnknown(err error) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && known.Reason == diag.OutcomeUnknown
}

// SendAgainHint is for a write that may have taken effect.
const SendAgainHint = "if it had an idempotency key, send it again with that key, and it counts once; without one it may count twice, so look first whether it is there"

// WriteRefusal says in the user's words why a write failed.
func WriteRefusal(err error) *diag.Error {
	var known *diag.Error
	switch {
	case errors.As(err, &known):
		return known
	case errors.Is(err, replica.ErrDiskFull), errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return diag.New(diag.Unavailable, diag.Span{}, "%v", err).Because(diag.DiskFull)
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return diag.New(diag.Canceled, diag.Span{}, "the write was cancelled before it was known to be durable: %v", err).
			WithHint(SendAgainHint)
	case errors.Is(err, replica.ErrClosed):
		return diag.New(diag.Unavailable, diag.Span{}, "the server is stopping; nothing was written").WithHint("send it again").Because(diag.Stopping)
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the write was not taken: %v", err)
}

// ReadRefusal says in the user's words why a group cannot be read.
func ReadRefusal(err error) error {
	var known *diag.Error
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded), errors.As(err, &known):
		return err
	case errors.Is(err, replica.ErrClosed):
		return diag.New(diag.Unavailable, diag.Span{}, "the server is stopping").Because(diag.Stopping)
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the base cannot be read: %v", err)
}
