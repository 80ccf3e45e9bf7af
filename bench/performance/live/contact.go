package live

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// comparesWithOthers finds the conditions that need the whole base.
var comparesWithOthers = regexp.MustCompile(`IN TOP|ntile|POPULATION|OF SAME`)

// batchOfContacts is how many contacts a batch asks for.
const batchOfContacts = 100

// SegmentsOf fills a table with what the segments of single contacts cost. Of twenty segments one is static, six are live and the
// others plain. Writes for cfg.For give the live ones a history.
func SegmentsOf(ctx context.Context, cfg Config, table *results.Table) error {
	r := &run{Config: cfg}
	return r.onCopy(ctx, func(ctx context.Context) error { return r.segmentsOf(ctx, table) })
}

func (r *run) segmentsOf(ctx context.Context, table *results.Table) error {
	var own, ranks []string
	for _, cond := range conditions(r.Segments + len(rarer)) {
		if comparesWithOthers.MatchString(cond) {
			ranks = append(ranks, cond)
		} else if len(own) < r.Segments {
			own = append(own, cond)
		}
	}
	if err := r.createMixed(ctx, own); err != nil {
		return err
	}
	if err := r.askForContacts(ctx, table, []contactRequest{
		{"the first, which compiles the conditions and reads a shard's transitions", 1, 1, ""},
		{"the next, for 100 contacts, which reads those of the other shards", 1, batchOfContacts, ""},
		{fmt.Sprintf("one contact, %d segments", len(own)), 2000, 1, ""},
		{fmt.Sprintf("%d contacts at once", batchOfContacts), 20, batchOfContacts, ""},
	}); err != nil {
		return err
	}
	for i, cond := range ranks {
		if err := r.server.Run(ctx, fmt.Sprintf("CREATE SEGMENT rank%d AS %s", i, cond)); err != nil {
			return err
		}
	}
	return r.askForContacts(ctx, table, []contactRequest{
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
		if err := r.server.Run(ctx, fmt.Sprintf("CREATE %s SEGMENT s%d AS %s", kind, i, cond)); err != nil {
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

const segmentsColumn = "segments of a contact"

// askForContacts asks for other contacts each time. The processor time is that of the whole process, with its client.
func (r *run) askForContacts(ctx context.Context, table *results.Table, requests []contactRequest) error {
	for _, req := range requests {
		profile := ""
		if req.times > 1000 && req.option == "" {
			profile = r.Profile
		}
		var rush *bench.Rush
		found, before := 0, bench.ProcessorTime()
		err := bench.Profiled(profile, func() (err error) {
			rush, err = bench.Loop{Clients: 1, Requests: req.times}.Run(ctx, func(ctx context.Context, _, _ int) error {
				answer, err := r.server.CSV(ctx, "SHOW SEGMENTS OF "+r.rows.named(req.contacts)+req.option)
				found += strings.Count(answer, "\n") - 1
				return err
			})
			return err
		})
		if err != nil {
			return err
		}
		asked := float64(req.times * req.contacts)
		table.Set(req.what, segmentsColumn, float64(found)/asked)
		table.Set(req.what, "CPU ms for a contact", bench.Milliseconds(bench.ProcessorTime()-before)/asked)
		table.Set(req.what, "a request, median ms", bench.Milliseconds(rush.Runs.Median()))
	}
	return nil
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
