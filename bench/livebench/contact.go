package livebench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
)

// comparesWithOthers finds the conditions that need the whole base.
var comparesWithOthers = regexp.MustCompile(`IN TOP|ntile|POPULATION|OF SAME`)

// batchOfContacts is how many contacts a batch asks for.
const batchOfContacts = 100

// SegmentsOf measures what the segments of single contacts cost, on a copy of the base, and writes a table in Markdown. Of twenty
// segments one is static, six are live and the others plain. Writes for cfg.For give the live ones a history.
func SegmentsOf(ctx context.Context, w io.Writer, cfg Config) (err error) {
	r := &run{Config: cfg}
	if r.dir, err = os.MkdirTemp(filepath.Dir(cfg.Data), "contact-"); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(r.dir) }()
	if err := r.start(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.server.close(false)) }()
	var own, ranks []string
	for _, cond := range conditions(cfg.Segments + len(rarer)) {
		if comparesWithOthers.MatchString(cond) {
			ranks = append(ranks, cond)
		} else if len(own) < cfg.Segments {
			own = append(own, cond)
		}
	}
	if err := r.createMixed(ctx, own); err != nil {
		return err
	}
	fmt.Fprint(w, "| request | requests | segments of a contact | processor ms for a contact | median ms of a request |\n|---|---:|---:|---:|---:|\n")
	if err := r.askForContacts(ctx, w, []contactRequest{
		{"the first, which compiles the conditions and reads a shard's transitions", 1, 1, ""},
		{"the next, for 100 contacts, which reads those of the other shards", 1, batchOfContacts, ""},
		{fmt.Sprintf("one contact, %d segments", len(own)), 2000, 1, ""},
		{fmt.Sprintf("%d contacts at once", batchOfContacts), 20, batchOfContacts, ""},
	}); err != nil {
		return err
	}
	for i, cond := range ranks {
		if _, _, err := r.server.ask(ctx, "CREATE SEGMENT rank%d AS %s", i, cond); err != nil {
			return err
		}
	}
	return r.askForContacts(ctx, w, []contactRequest{
		{fmt.Sprintf("with %d more that compare with the population: the first with REFRESH", len(ranks)), 1, 1, " REFRESH EVERY 1h"},
		{"the same, with the boundaries that it has kept", 2000, 1, " REFRESH EVERY 1h"},
		{"the same, exact", 3, 1, ""},
	})
}

// createMixed makes segments of all kinds, and has contacts enter and leave the live ones.
func (r *run) createMixed(ctx context.Context, conds []string) error {
	for i, cond := range conds {
		kind := ""
		if i%20 == 19 {
			kind = "STATIC"
		} else if i%20 >= 13 {
			kind = "LIVE"
		}
		if _, _, err := r.server.ask(ctx, "CREATE %s SEGMENT s%d AS %s", kind, i, cond); err != nil {
			return err
		}
	}
	r.server.node.WarmLive(ctx)
	if _, err := r.traffic(ctx, r.For); err != nil {
		return err
	}
	r.server.node.WriteImages(ctx) // else they would be written during the measurement
	return nil
}

// contactRequest is one line of the table.
type contactRequest struct {
	what            string
	times, contacts int
	option          string
}

// askForContacts asks for other contacts each time. The processor time is that of the whole process, with its client.
func (r *run) askForContacts(ctx context.Context, w io.Writer, requests []contactRequest) error {
	for _, req := range requests {
		var took bench.Spread
		found, before := 0, bench.ProcessorTime()
		err := r.profiledIf(req.times > 1000 && req.option == "", func() error {
			for range req.times {
				answer, t, err := r.server.ask(ctx, "SHOW SEGMENTS OF %s%s", r.rows.named(req.contacts), req.option)
				if err != nil {
					return err
				}
				took, found = append(took, t), found+bytes.Count(answer, []byte("\n"))-1
			}
			return nil
		})
		if err != nil {
			return err
		}
		asked := req.times * req.contacts
		fmt.Fprintf(w, "| %s | %d | %d | %s | %s |\n", req.what, req.times, found/asked,
			bench.Millis((bench.ProcessorTime()-before)/time.Duration(asked)), bench.Millis(took.Median()))
	}
	return nil
}

func (r *run) profiledIf(wanted bool, work func() error) error {
	if wanted {
		return r.profiled(false, work)
	}
	return work()
}

// named draws contacts, and names them as SHOW SEGMENTS OF does.
func (r rows) named(contacts int) string {
	if contacts == 1 {
		return "CONTACT '" + r.contact() + "'"
	}
	ids := make([]string, contacts)
	for i := range ids {
		ids[i] = r.contact()
	}
	return "CONTACTS '" + strings.Join(ids, "', '") + "'"
}
