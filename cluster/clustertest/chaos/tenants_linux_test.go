package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// TestQuietTenantBesideAGreedyOne has one base load without end while 100 clients send it wide, sorted and grouped statements. The
// server stays below its memory, and answers every statement of another base.
func TestQuietTenantBesideAGreedyOne(t *testing.T) {
	duration, err := time.ParseDuration(os.Getenv("MUSTER_SOAK_TENANTS"))
	if err != nil {
		t.Skip("make long TEST=soak-tenants runs it")
	}
	const limit, clients, loaders = 1024, 100, 2 // the limit in MiB
	p := newCluster(t).add()
	p.flags = []string{"--memory", fmt.Sprint(limit)}
	start(p)
	p.ask("CREATE BASE quiet")
	p.ask("CREATE BASE greedy WITH (spread = 4)")
	const batch, quietContacts, preloaded = 10_000, 50_000, 10
	must(t, p.send(t.Context(), "quiet/contacts", "", tenantContacts(0, quietContacts)))
	var part atomic.Int64
	load := func(ctx context.Context) error {
		n := int(part.Add(1))
		return p.send(ctx, "greedy/contacts", fmt.Sprint(n), tenantContacts(n*batch, batch))
	}
	for range preloaded {
		must(t, load(t.Context()))
	}

	ctx, cancel := context.WithTimeout(t.Context(), duration)
	defer cancel()
	var loads, statements outcomes
	var all sync.WaitGroup
	for range loaders {
		all.Go(func() { loads.repeat(ctx, t, load) })
	}
	heavy := greedyStatements()
	for i := range clients {
		all.Go(func() {
			statements.repeat(ctx, t, func(ctx context.Context) error { return p.drain(ctx, "greedy", heavy[i%len(heavy)]) })
		})
	}
	took := p.askQuietly(ctx)
	all.Wait()

	peak := p.mebibytes("VmHWM")
	t.Logf("the peak is %d of %d MiB; greedy loads: %s; greedy statements: %s", peak, limit, &loads, &statements)
	t.Logf("%d quiet statements: half within %v, the slowest %v", len(took), took[len(took)/2], took[len(took)-1])
	if peak > limit || statements.answered.Load() == 0 || took[len(took)-1] > slack(5*time.Second) {
		t.Error("the server must stay below its memory, answer the quiet base within seconds, and the greedy one at all")
	}
}

func tenantContacts(from, n int) string {
	var rows strings.Builder
	rows.WriteString("id,age,note\n")
	for i := from; i < from+n; i++ {
		fmt.Fprintf(&rows, "c%d,%d,%0200d\n", i, i%90, i*7919)
	}
	return rows.String()
}

func greedyStatements() []string {
	list := func(n int, format string) string {
		items := make([]string, n)
		for i := range items {
			items[i] = fmt.Sprintf(format, i)
		}
		return "SELECT " + strings.Join(items, ", ")
	}
	return []string{
		list(4000, "age + %d") + " FROM contacts LIMIT 2000",
		list(100, "id || '"+strings.Repeat("x", 1000)+"' AS c%d") + " FROM contacts LIMIT 2000",
		list(200, "age * %d") + " FROM contacts ORDER BY note LIMIT 5000",
		"SELECT id, note FROM contacts ORDER BY note LIMIT 200000",
		"SELECT note, count(*) FROM contacts GROUP BY note ORDER BY 2, 1 LIMIT 1",
		"SELECT * FROM contacts",
	}
}

// askQuietly asks the quiet base until ctx ends, and returns the sorted times of the answers.
func (p *process) askQuietly(ctx context.Context) (took []time.Duration) {
	questions := []string{"COUNT age > 30", "SELECT age, count(*) FROM contacts GROUP BY age", "SELECT id FROM contacts ORDER BY age, id", "SELECT * FROM contacts LIMIT 100"}
	for i := 0; i == 0 || ctx.Err() == nil; i++ {
		began := time.Now()
		if err := p.drain(p.t.Context(), "quiet", questions[i%len(questions)]); err != nil {
			p.t.Errorf("the quiet base: %s: %v", questions[i%len(questions)], err)
		}
		took = append(took, time.Since(began))
		time.Sleep(100 * time.Millisecond)
	}
	slices.Sort(took)
	return took
}

// drain sends a statement, and reads its answer without keeping it.
func (p *process) drain(ctx context.Context, base, statement string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, p.url()+"/v1/query?format=arrow&base="+base, strings.NewReader(statement))
	if err != nil {
		return err
	}
	resp, err := httpClient.Transport.RoundTrip(req) // the greedy base may wait for long
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(resp.Body)
		return &refusal{resp.StatusCode, resp.Header.Get("Retry-After"), string(body)}
	}
	_, err = io.Copy(io.Discard, resp.Body)
	return err
}

// outcomes counts requests that may be refused for lack of room, but must not fail otherwise.
type outcomes struct{ answered, refused atomic.Int64 }

func (o *outcomes) String() string {
	return fmt.Sprintf("%d answered, %d refused", o.answered.Load(), o.refused.Load())
}

func (o *outcomes) repeat(ctx context.Context, t *testing.T, request func(context.Context) error) {
	for ctx.Err() == nil {
		err := request(ctx)
		switch r, refused := errors.AsType[*refusal](err); {
		case err == nil:
			o.answered.Add(1)
		case refused && (r.status != http.StatusInternalServerError && r.status >= http.StatusTooManyRequests || strings.Contains(r.body, `"LIMIT`)):
			o.refused.Add(1)
			time.Sleep(time.Second)
		case ctx.Err() == nil:
			t.Errorf("the greedy base: %v", err)
			return
		}
	}
}
