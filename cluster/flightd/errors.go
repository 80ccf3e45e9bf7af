package flightd

import (
	"errors"
	"strconv"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/musterdb/muster/query/diag"
)

// maxErrorText keeps a status within the 8 KiB that clients allow for headers, where a byte may take three.
const maxErrorText = 2000

// statusOf returns an error as gRPC sends it. The text begins with Muster's code, because drivers lose the status of an error
// in the middle of an answer.
func statusOf(stream grpc.ServerStream, err error) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok {
		if _, isStatus := status.FromError(err); isStatus {
			return err
		}
		return status.FromContextError(err).Err()
	}
	called := diag.StatusOf(known.Code, known.Reason)
	trailer := metadata.Pairs("muster-code", string(known.Code), "muster-sqlstate", called.SQLState)
	if known.Reason != "" {
		trailer.Set("muster-reason", string(known.Reason))
	}
	if known.RetryAfter > 0 {
		trailer.Set("retry-after", strconv.Itoa(int(known.RetryAfter.Seconds())))
	}
	if known.Question != nil {
		trailer.Set("muster-question", string(known.Question.Code))
	}
	stream.SetTrailer(trailer)
	return status.Error(codes.Code(called.GRPC), errorText(known))
}

// errorText returns an error within maxErrorText. A long message is cut before the answers of its question are.
func errorText(known *diag.Error) string {
	plain := *known
	plain.Question = nil
	answers := ""
	if known.Question != nil {
		answers = cutText("\n"+known.Question.Render(), maxErrorText*3/4)
	}
	return cutText(string(known.Code)+": "+plain.Error(), maxErrorText-len(answers)) + answers
}

func cutText(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "…"
}

func invalid(format string, args ...any) *diag.Error {
	return diag.New(diag.Invalid, diag.Span{}, format, args...)
}

func unsupported(format string, args ...any) *diag.Error {
	return diag.New(diag.NotYet, diag.Span{}, format, args...)
}

func busy(with string) error {
	return diag.New(diag.Unavailable, diag.Span{}, "the server has too many %s", with).WithHint("try again in a moment").Because(diag.Busy)
}
