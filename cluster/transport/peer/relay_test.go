package peer

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// triangle returns the nodes a, b and c. While cut is set, a cannot dial b.
func triangle(t *testing.T, cut *atomic.Bool) map[string]*Network {
	nodes := map[string]*Network{}
	for _, name := range []string{"a", "b", "c"} {
		nodes[name] = New(Config{
			Node: name, Silence: 4 * time.Second,
			Address: func(node string) string { return map[bool]string{true: node}[nodes[node] != nil] },
			Dial: func(_ context.Context, address string) (net.Conn, error) {
				near, far := net.Pipe()
				to := nodes[address]
				s := to.track(far)
				to.spawn(func() { to.serveSocket(s, to.beginHandshake(s)) })
				if name == "a" && address == "b" {
					return cuttable{near, cut}, nil
				}
				return near, nil
			},
		})
		t.Cleanup(func() { nodes[name].Close() })
	}
	return nodes
}

func TestRelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cut atomic.Bool
		cut.Store(true)
		nodes := triangle(t, &cut)
		a := nodes["a"]
		HandleCall(nodes["b"], "echo", echo[[]byte])
		large := bytes.Repeat([]byte("0123456"), window)
		call := func(node string) error {
			got, err := Call[[]byte, []byte](t.Context(), a, node, "echo", large)
			if err == nil && !bytes.Equal(got, large) {
				t.Fatal("the answer differs")
			}
			return err
		}
		if began, err := time.Now(), call("b"); !errors.Is(err, ErrUnreachable) || time.Since(began) != 4*time.Second {
			t.Fatalf("over the cut link, after %s: %v", time.Since(began), err)
		}
		time.AfterFunc(time.Second, func() { a.SetRelays(map[string]string{"b": "c"}) })
		if began, err := time.Now(), errors.Join(call("b"), call("b")); err != nil || time.Since(began) != time.Second || a.ReachesDirectly(t.Context(), "b") {
			t.Fatalf("through the relay, after %s: %v", time.Since(began), err)
		}
		if _, err := a.dialThrough(t.Context(), "c", "stranger"); err == nil || !strings.Contains(err.Error(), "no such node") {
			t.Fatalf("to a node that is no member: %v", err)
		}
		if a.SetRelays(map[string]string{"b": "c", "c": "b"}); len(a.Relays()) > 0 {
			t.Fatalf("relays in a circle: %v", a.Relays())
		}
		a.SetRelays(map[string]string{"b": "c"})
		nodes["c"].Close()
		cut.Store(false)
		first, second := call("b"), call("b")
		if !errors.Is(first, ErrUnreachable) && !errors.Is(second, ErrUnreachable) || !a.ReachesDirectly(t.Context(), "b") {
			t.Fatal("a call without its relay, or none over the mended link")
		}
		a.SetRelays(nil)
		if err := call("b"); err != nil {
			t.Fatal(err)
		}
	})
}
