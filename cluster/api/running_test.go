package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/testseed"
)

func TestShowQueriesAndKill(t *testing.T) {
	s := openService(t)
	manyContacts(t, s, 300_000)
	if got := mustDo(t, s, "SHOW QUERIES"); got != "" {
		t.Errorf("nothing runs, but SHOW QUERIES lists\n%s", got)
	}
	if _, err := do(s, "KILL 12345"); err == nil {
		t.Error("a statement that does not run was killed")
	} else if c, _ := code(err); c != diag.Name {
		t.Error(err)
	}
	begun, goOn := make(chan struct{}), make(chan struct{})
	first := true
	to := &answers{During: func() {
		if first {
			first = false
			close(begun)
			<-goOn
		}
	}}
	ended := make(chan error)
	go func() {
		_, err := s.As(Caller{Client: "10.0.0.1"}).Query(context.Background(), Request{Base: "shop", Text: "SELECT id,\n  n FROM contacts"}, to)
		ended <- err
	}()
	<-begun
	listed := mustDo(t, s, "SHOW QUERIES")
	cells := strings.Split(listed, " | ")
	if len(cells) != 6 || cells[1] != "shop" || cells[2] != "SELECT id, n FROM contacts" || cells[4] == "0" || cells[5] != "10.0.0.1" {
		t.Fatalf("SHOW QUERIES answers %q", listed)
	}
	if got := mustDo(t, s, "KILL "+cells[0]); got != "statement "+cells[0]+" killed" {
		t.Error(got)
	}
	at := time.Now()
	close(goOn)
	c, msg := code(<-ended)
	t.Logf("it ended %s after the next check", time.Since(at))
	if c != diag.Canceled || msg != "killed by KILL "+cells[0] {
		t.Errorf("the killed statement answers %s %s", c, msg)
	}
	if len(to.Rows) >= 300_000 {
		t.Error("it answered all rows all the same")
	}
	if got := mustDo(t, s, "SHOW QUERIES"); got != "" {
		t.Errorf("it still runs:\n%s", got)
	}
}

func TestShortened(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"  COUNT\n\tx  =  1 ":               "COUNT x = 1",
		strings.Repeat("ü", 300):            strings.Repeat("ü", 199) + "…",
		strings.Repeat(" ", 1<<20) + "late": "",
		strings.Repeat("ü", 1601) + "late":  strings.Repeat("ü", 199) + "…",
	} {
		if got := shortened(in); got != want {
			t.Errorf("%.40q becomes %q", in, got)
		}
	}
}

func TestPreparedStatementsAreForgotten(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := openService(t)
	var ids []string
	for i := range maxPrepared + 1 {
		p, err := s.Prepare("shop", fmt.Sprintf("COUNT id = '%d'", i))
		if err != nil {
			t.Fatal(err)
		}
		if ids = append(ids, p.ID); i == 1 { // the first is used, so the second goes
			if _, err := s.Execute(context.Background(), ids[0], Request{}, &answers{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if n := len(s.PreparedStatements()); n != maxPrepared {
		t.Errorf("%d statements are kept", n)
	}
	if _, err := s.Execute(context.Background(), ids[0], Request{}, &answers{}); err != nil {
		t.Error(err)
	}
	if _, err := s.Execute(context.Background(), ids[1], Request{}, &answers{}); err == nil {
		t.Error("the one that was not used for the longest time is still there")
	}
	big := strings.Repeat(" ", 3<<20)
	for i := range 40 {
		if _, err := s.Prepare("shop", fmt.Sprintf("COUNT%s n IS NULL OR %d > 0", big, i)); err == nil && i == 0 {
			t.Log("prepared")
		}
	}
	if s.prepared.byID.bytes > maxPreparedBytes {
		t.Errorf("they take %d bytes", s.prepared.byID.bytes)
	}
}

func TestSecretsStayOutOfQueriesAndLogs(t *testing.T) {
	t.Parallel()
	const text = "CREATE TRIGGER t ON SEGMENT s POST 'hidden' WITH (secret = 'hidden')"
	for _, shown := range []string{shortened(text), complete.WithoutValues(text), complete.WithoutValues(strings.Repeat(" ", 2002-len(text)) + text)} {
		if strings.Contains(shown, "hid") {
			t.Errorf("%q is shown", shown)
		}
	}
}

func TestKillEndsBinding(t *testing.T) {
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "CREATE ATTRIBUTE age INT")
	text := "COUNT age IN (1" + strings.Repeat(",1", 50_000) + ")"
	ctx, kill := context.WithCancel(t.Context())
	_, memory, reserveErr := s.reserveForPlan(ctx, "shop", text, parsedTokenBytes)
	defer memory.close()
	kill()
	stmt, parseErr := parse.Statement(text)
	sch, schemaErr := s.node.Schema("shop")
	if err := errors.Join(reserveErr, parseErr, schemaErr); err != nil {
		t.Fatal(err)
	}
	if _, err := bind.Query(stmt, sch, bind.Options{Budget: memory}); !errors.Is(err, context.Canceled) {
		t.Errorf("binding ends with %v", err)
	}
}
