package flightd

import (
	"context"
	"errors"
	"runtime/debug"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/proto"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/diag"
)

// call is one gRPC call of a client who has logged in.
type call struct {
	grpc.ServerStream
	server  *Server
	method  string
	ctx     context.Context
	session *api.Session
	conn    *meteredConn
	held    int64       // bytes of the upload budget, for the last message
	stall   *time.Timer // runs while the handler waits for the client
	done    chan error  // the first error ends the call

	warnings []string // for the caller, each once
}

// gRPC has its headers in lower case.
var levelHeader, tokenHeader = strings.ToLower(consistency.LevelHeader), strings.ToLower(consistency.TokenHeader)

type callKey struct{}

func callOf(ctx context.Context) *call { return ctx.Value(callKey{}).(*call) }

// intercept stands before every handler. The handler gets a goroutine of its own, because nothing but the return of this function ends
// its wait for a client.
func (s *Server) intercept(impl any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	from, _ := peer.FromContext(stream.Context())
	c := &call{ServerStream: stream, server: s, method: info.FullMethod, conn: from.Addr.(meteredAddr).conn, done: make(chan error, 1)}
	c.ctx = context.WithValue(telemetry.WithBlame(stream.Context()), callKey{}, c)
	if info.FullMethod == grpc_health_v1.Health_Check_FullMethodName {
		c.holdBack()
		return stream.SendMsg(s.health())
	}
	select {
	case s.calls <- struct{}{}:
	default:
		return c.finish(c.refuse(busy("calls")))
	}
	go func() {
		defer func() { <-s.calls }()
		c.end(c.handle(impl, handler))
	}()
	err := <-c.done
	if known, _ := errors.AsType[*diag.Error](err); c.session == nil || known != nil && known.Code == diag.RateLimited { // nothing ends a call before its login has returned
		c.holdBack()
	}
	return c.finish(err)
}

func (c *call) handle(impl any, handler grpc.StreamHandler) (err error) {
	defer func() {
		c.server.uploads.release(c.held)
		if cause := recover(); cause != nil {
			c.server.cfg.Logger.Error("a Flight call panicked", "cause", cause, "stack", string(debug.Stack()))
			err = diag.New(diag.Internal, diag.Span{}, "the call failed by a fault of the server, whose log has the cause")
		}
	}()
	if err := c.login(); err != nil {
		return c.refuse(err)
	}
	principal := c.session.Principal()
	if !c.server.callers.enter(principal) {
		return c.refuse(busy("calls of this login"))
	}
	defer c.server.callers.leave(principal)
	demand, err := consistency.Parse(c.header(levelHeader), c.header(tokenHeader))
	if err != nil {
		return err
	}
	c.ctx, _ = consistency.With(c.ctx, demand)
	err = withBaseHint(handler(impl, c))
	if token := consistency.Of(c.ctx).Token().String(); token != "" {
		c.SetTrailer(metadata.Pairs(tokenHeader, token))
	}
	if len(c.warnings) > 0 {
		c.SetTrailer(warningTrailers(c.warnings))
	}
	return err
}

func (c *call) end(err error) {
	select {
	case c.done <- err:
	default:
	}
}

// interrupt ends the call soon after its statement has ended, also if the client reads nothing.
func (c *call) interrupt() {
	time.AfterFunc(time.Second, func() {
		c.end(diag.New(diag.Canceled, diag.Span{}, "the statement was ended before its answer was read"))
	})
}

// Context has the call for callOf.
func (c *call) Context() context.Context { return c.ctx }

func (c *call) header(name string) string {
	if values := metadata.ValueFromIncomingContext(c.ctx, name); len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

// awaitClient starts the timer that ends the call of a client who stalls.
func (c *call) awaitClient() *time.Timer {
	limit := c.server.cfg.Stall
	if c.stall != nil {
		c.stall.Reset(limit)
		return c.stall
	}
	c.stall = time.AfterFunc(limit, func() {
		c.end(diag.New(diag.Canceled, diag.Span{}, "the call stalled: its client did not send or take a message within %s", limit).
			WithHint("send smaller batches, or read the answer before working on it"))
	})
	return c.stall
}

// SendMsg sends a message, unless the client stalls.
func (c *call) SendMsg(m any) error {
	defer c.awaitClient().Stop()
	if c.ServerStream.SendMsg(m) != nil {
		return context.Canceled // the client has left, which is no fault to log
	}
	return nil
}

// maxCopiedMessage is the longest message for which a copy costs less than the wait for gRPC's writer.
const maxCopiedMessage = 32 << 10

// sendEncoded sends a message in its wire form. gRPC writes later, so a long message is lent to it, and the call waits until it is
// given back. After an error gRPC may still read it.
func (c *call) sendEncoded(message []byte) error {
	if len(message) <= maxCopiedMessage {
		return c.SendMsg(mem.Copy(message, mem.DefaultBufferPool()))
	}
	lent := loan{returned: make(chan struct{})}
	if err := c.SendMsg(mem.NewBuffer(&message, lent)); err != nil {
		return err
	}
	defer c.awaitClient().Stop()
	select {
	case <-lent.returned:
		return nil
	case <-c.ctx.Done():
		return context.Canceled
	}
}

// loan is the pool of one buffer.
type loan struct {
	mem.NopBufferPool
	returned chan struct{}
}

// Put is called when gRPC no longer reads the buffer.
func (l loan) Put(*[]byte) { close(l.returned) }

// RecvMsg receives a message, which counts against the budget until the next one is asked for.
func (c *call) RecvMsg(m any) error {
	defer c.awaitClient().Stop()
	c.server.uploads.release(c.held)
	c.held = 0
	c.conn.beginMessage()
	err := c.ServerStream.RecvMsg(m)
	size := int64(proto.Size(m.(proto.Message)))
	c.conn.endMessage(size)
	if err != nil || size <= streamWindow {
		return err
	}
	if !c.server.uploads.reserve(size) {
		return busy("uploads")
	}
	c.held = size
	return nil
}
