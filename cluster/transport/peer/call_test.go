package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

var (
	errPlain   = errors.New("plain sentinel")
	errDiag    = &diag.Error{Msg: "sentinel of diag"}
	errRemoved = errors.New("the node was removed")
)

// pair is the nodes a and b, joined by pipes.
type pair struct {
	a, b         *Network
	dials        atomic.Int32
	cut, removed atomic.Bool
}

// cuttable loses what is written and what is read while its pair is cut.
type cuttable struct {
	net.Conn
	cut *atomic.Bool
}

func (c cuttable) Write(p []byte) (int, error) {
	if c.cut.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (c cuttable) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || !c.cut.Load() {
			return n, err
		}
	}
}

func echo[T any](_ context.Context, v T) (T, error) { return v, nil }

// simulate runs a test in virtual time, which also fails it if a goroutine is left.
func simulate(t *testing.T, test func(*testing.T, *pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pair{}
		cfg := Config{Node: "a", Address: strings.ToUpper, Errors: []error{errPlain, errDiag, errRemoved}}
		cfg.Admit = func(string) error { return map[bool]error{true: errRemoved}[p.removed.Load()] }
		cfg.Dial = func(context.Context, string) (net.Conn, error) {
			p.dials.Add(1)
			near, far := net.Pipe()
			s := p.b.track(far)
			p.b.spawn(func() { p.b.serveSocket(s, p.b.beginHandshake(s)) })
			return cuttable{near, &p.cut}, nil
		}
		p.a = New(cfg)
		cfg.Node = "b"
		p.b = New(cfg)
		defer p.a.Close()
		defer p.b.Close()
		HandleCall(p.b, "echo", echo[string])
		test(t, p)
	})
}

func callEcho(ctx context.Context, n *Network, text string) error {
	got, err := Call[string, string](ctx, n, "b", "echo", text)
	if err == nil && got != text {
		return fmt.Errorf("sent %.40q, got %.40q", text, got)
	}
	return err
}

func wantError(t testing.TB, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got the error %v, want %v", got, want)
	}
}

func TestCallsShareAConnectionUntilItExpires(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		for _, size := range []int{0, 1, maxKeptMessage, 5, 5 << 20, 7} {
			wantError(t, callEcho(t.Context(), p.a, strings.Repeat("x", size)), nil)
		}
		HandleCall(p.b, "nil", func(context.Context, struct{}) (*int, error) { return nil, nil })
		_, err := Call[struct{}, *int](t.Context(), p.a, "b", "nil", struct{}{})
		wantError(t, err, nil)
		time.Sleep(2 * idleTimeout)
		synctest.Wait()
		if left := len(p.a.sockets) + len(p.b.sockets) + len(p.a.poolOf("b", "").idle); p.dials.Load() != 1 || left != 0 {
			t.Errorf("%d connections were made, %d are left", p.dials.Load(), left)
		}
	})
}

func TestErrorsKeepTheirIdentity(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		through := func(f func() error) error {
			HandleCall(p.b, "echo", func(context.Context, string) (string, error) { return "", f() })
			return callEcho(t.Context(), p.a, "")
		}
		for _, sentinel := range []error{errPlain, errDiag, context.Canceled, context.DeadlineExceeded, ErrBroken} {
			wantError(t, through(func() error { return sentinel }), sentinel)
			wantError(t, through(func() error { return fmt.Errorf("group 3: %w", sentinel) }), sentinel)
		}
		for _, local := range []error{io.EOF, ErrUnreachable} {
			if err := through(func() error { return local }); err == nil || errors.Is(err, local) {
				t.Errorf("a handler's %q arrived as %#v", local, err)
			}
		}
		full := &diag.Error{Span: diag.Span{Start: 1, End: 2}, Msg: "m", Hint: "h", Text: "t\xff"}
		if err := through(func() error { return full }); !reflect.DeepEqual(err, full) {
			t.Errorf("got %#v, want %#v", err, full)
		}
		if err := through(func() error { panic("boom") }); !strings.Contains(fmt.Sprint(err), "boom") {
			t.Errorf("a panic arrived as %v", err)
		}
	})
}

func TestCallsThatRunNoHandler(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		if _, err := Call[any, string](t.Context(), p.a, "b", "echo", func() {}); err == nil {
			t.Error("a function was sent")
		}
		_, err := Call[string, string](t.Context(), p.a, "b", "unknown", "")
		wantError(t, err, ErrUnreachable)
		if !NotServed(err) || NotServed(unreachable("b", io.EOF)) {
			t.Errorf("NotServed does not tell %v from a node that is down", err)
		}
		_, err = CallAddress[string, string](t.Context(), p.a, "B", "echo", "")
		wantError(t, err, ErrUnreachable)
		wantError(t, callEcho(t.Context(), p.a, "pooled"), nil)
		p.removed.Store(true)
		err = callEcho(t.Context(), p.a, "")
		wantError(t, err, ErrUnreachable)
		wantError(t, err, errRemoved)
	})
}

func TestSilenceBreaksACallAndSlownessDoesNot(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		HandleCall(p.b, "echo", func(ctx context.Context, _ string) (string, error) { <-ctx.Done(); return "", nil })
		time.AfterFunc(time.Minute, func() { p.cut.Store(true) })
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute+DefaultSilence+heartbeatInterval)
		defer cancel()
		wantError(t, callEcho(ctx, p.a, ""), ErrBroken)
		if !p.cut.Load() {
			t.Error("the call broke before the cut")
		}
		wantError(t, callEcho(t.Context(), p.a, ""), ErrUnreachable)
	})
}

func TestASlowReaderHoldsTheSenderBack(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		const size, messages = 64 << 10, 100
		var sent atomic.Int32
		p.b.Handle("flood", func(_ context.Context, s *Stream) (err error) {
			for ; err == nil && sent.Load() < messages; sent.Add(1) {
				err = s.Send(make([]byte, size))
			}
			return err
		})
		s, err := p.a.Open(t.Context(), "b", "flood")
		wantError(t, err, nil)
		time.Sleep(time.Minute)
		if sent.Load() != window/size {
			t.Errorf("%d messages were sent to a reader that takes none", sent.Load())
		}
		for range messages {
			wantError(t, s.Recv(new([]byte)), nil)
		}
		wantError(t, s.Recv(new([]byte)), io.EOF)
	})
}

func TestCancellingReachesAHandlerThatDoesNotRead(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		p.b.Handle("deaf", func(ctx context.Context, _ *Stream) error { <-ctx.Done(); return nil })
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		s, err := p.a.Open(ctx, "b", "deaf")
		for err == nil {
			err = s.Send(make([]byte, 64<<10))
		}
		wantError(t, err, context.DeadlineExceeded)
		synctest.Wait()
		wantError(t, callEcho(t.Context(), p.a, "next"), nil)
		if p.dials.Load() != 1 {
			t.Error("the connection did not come back to the pool")
		}
	})
}

// Messages that nobody read may hold gob's description of a type, and must not reach the next call.
func TestAbandonedStreamsLeaveNothingToTheNextCall(t *testing.T) {
	type numbered struct{ Call, Place int }
	seed := testseed.Draw(t)
	simulate(t, func(t *testing.T, p *pair) {
		p.b.Handle("three", func(_ context.Context, s *Stream) (err error) {
			for i := 0; i < 3 && err == nil; i++ {
				var m numbered
				if err = s.Recv(&m); err == nil {
					err = s.Send(m)
				}
			}
			return err
		})
		abandon := func(r *rand.Rand) error {
			s, err := p.a.Open(t.Context(), "b", "three")
			if err != nil {
				return err
			}
			defer s.Close()
			call, sends := r.Int(), r.IntN(6)
			for i := range sends {
				s.Send(numbered{call, i})
			}
			for i := range r.IntN(min(sends, 3) + 1) {
				var m numbered
				if err := s.Recv(&m); err != nil || m != (numbered{call, i}) {
					return errors.Join(err, fmt.Errorf("message %d of call %d is %v", i, call, m))
				}
			}
			return nil
		}
		var callers sync.WaitGroup
		for caller := range uint64(200) {
			callers.Go(func() {
				r := rand.New(rand.NewPCG(seed, caller))
				for i := 0; i < 10 && !t.Failed(); i++ {
					if err := errors.Join(abandon(r), callEcho(t.Context(), p.a, fmt.Sprint(caller, i))); err != nil {
						t.Error(err)
					}
				}
			})
		}
		callers.Wait()
	})
}

func TestCloseBreaksCallsAndWaitsForHandlers(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		var returned atomic.Bool
		p.b.Handle("slow", func(ctx context.Context, _ *Stream) error {
			<-ctx.Done()
			time.Sleep(time.Second)
			returned.Store(true)
			return ctx.Err()
		})
		s, _ := p.a.Open(t.Context(), "b", "slow")
		synctest.Wait()
		if p.b.Close(); !returned.Load() {
			t.Error("Close did not wait")
		}
		wantError(t, s.Recv(new(int)), ErrBroken)
	})
}
