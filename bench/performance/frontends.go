package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
)

// frontends compares TLS, login, Flight SQL, PostgreSQL's protocol and tracking with plain HTTP.
type frontends struct {
	*session
	base   gen.Config
	tables []arrowTable // the base, for Flight

	plain, secure, split *endpoint // without TLS and login; with both; with both and a port for Flight alone
}

// measureFrontends takes a quarter of the contacts, because three servers hold them at once.
func (s *session) measureFrontends(ctx context.Context) (err error) {
	f := &frontends{session: s, base: generated(s.contacts / 4)}
	comparisons := map[string]func(context.Context) error{
		"ingest": f.compareIngest, "counts": f.compareCounts, "export": f.compareExports, "postgres": f.measurePostgresExports,
		"stalls": f.compareStalls, "connections": f.measureConnections, "tracking": f.compareTracking,
	}
	names := strings.Split(cmp.Or(s.only, "ingest,counts,export,postgres,stalls,connections,tracking"), ",")
	if i := slices.IndexFunc(names, func(name string) bool { return comparisons[name] == nil }); i >= 0 {
		return fmt.Errorf("-only: there is no comparison %q; -help lists them", names[i])
	}
	f.tables = arrowTables(f.base)
	for _, server := range []struct {
		at  **endpoint
		how setup
	}{
		{&f.plain, setup{alone: true}},
		{&f.secure, setup{alone: true, secure: true}},
		{&f.split, setup{alone: true, secure: true, options: []string{"--flight", "127.0.0.1:0"}}},
	} {
		m, err := s.start(ctx, server.how)
		if err != nil {
			return err
		}
		defer m.close()
		if *server.at, err = endpointOf(ctx, m); err != nil {
			return err
		}
		if err := (*server.at).ingest(ctx, f.base, f.tables); err != nil {
			return err
		}
	}
	if err := settleAll(ctx, f.plain.muster, f.secure.muster, f.split.muster); err != nil {
		return err
	}
	for _, name := range names {
		if err := comparisons[name](ctx); err != nil {
			return err
		}
	}
	return nil
}

// compareIngest fills the base again in each turn, and checks that it has all rows.
func (f *frontends) compareIngest(ctx context.Context) error {
	files, err := f.files(ctx, f.base)
	if err != nil {
		return err
	}
	by := func(name string, load func() error) side {
		return side{name, func() ([]float64, error) {
			if err := f.plain.Run(ctx, "DROP BASE "+f.plain.Base); err != nil {
				return nil, err
			}
			took, err := f.plain.costOf(load)
			rows := 0
			for _, table := range f.tables {
				rows += table.rows
				err = cmp.Or(err, f.plain.ExpectRows(ctx, table.name, table.rows))
			}
			return []float64{float64(rows) / took.elapsed.Seconds()}, err
		}}
	}
	return f.compare("durable ingest", f.rounds, []string{"rows per second"},
		by("COPY of Parquet", func() error { return f.plain.load(ctx, files) }),
		by("Flight", func() error { return f.plain.ingest(ctx, f.base, f.tables) }))
}

// shortTurns returns many short turns, for ratios near 1, which changes in the machine's speed would hide.
func (f *frontends) shortTurns() (rounds int, turn time.Duration) { return 7 * f.rounds, f.turn / 3 }

func (f *frontends) compareCounts(ctx context.Context) error {
	rounds, turn := f.shortTurns()
	over := func(name string, connect dialer) side {
		return side{name, func() ([]float64, error) {
			all, err := connectAll(ctx, clients, connect)
			if err != nil {
				return nil, err
			}
			defer all.close()
			rush, err := all.count(ctx, turn)
			return []float64{rush.PerSecond()}, err
		}}
	}
	return f.compare(fmt.Sprintf("counts of %d clients", clients), rounds, []string{"per second"},
		over("plain HTTP", f.plain.overHTTP), over("plain PostgreSQL", f.plain.overPostgres),
		over("HTTP with TLS and token", f.secure.overHTTP), over("Flight with TLS and token", f.secure.overFlight),
		over("PostgreSQL with TLS and token", f.secure.overPostgres))
}

// compareExports keeps its connections, as a program does: TCP and gRPC both widen their windows during the first megabytes.
func (f *frontends) compareExports(ctx context.Context) error {
	rounds, turn := f.shortTurns()
	all, err := connectAll(ctx, 4, f.plain.overHTTP, f.plain.overFlight, f.secure.overHTTP, f.secure.overFlight)
	if err != nil {
		return err
	}
	defer all.close()
	var sides []side
	for i, name := range []string{"Arrow over HTTP", "Flight", "Arrow over HTTP with TLS", "Flight with TLS"} {
		sides = append(sides, side{name, func() ([]float64, error) {
			before := bench.ProcessorTime()
			rush, err := bench.Loop{Clients: 1, For: turn}.Run(ctx, func(ctx context.Context, _, _ int) error {
				return expectExport(ctx, all[i].export, "SELECT id, signup_date, age, country FROM contacts", f.base.Contacts)
			})
			each := bench.Milliseconds(bench.ProcessorTime()-before) / float64(len(rush.Runs))
			return []float64{float64(f.base.Contacts) * rush.PerSecond(), each}, err
		}})
	}
	return f.compare("export to Go", rounds, []string{"rows per second", "the client's CPU ms for one"}, sides...)
}

func expectExport(ctx context.Context, export func(context.Context, string) (int64, error), statement string, want int) error {
	rows, err := export(ctx, statement)
	if err == nil && rows != int64(want) {
		return fmt.Errorf("%s has sent %d of %d rows", statement, rows, want)
	}
	return err
}

// measurePostgresExports exports the most frequent events while it watches the server's memory, which must not follow their number.
func (f *frontends) measurePostgresExports(ctx context.Context) error {
	c, err := f.secure.postgresClient(ctx)
	if err != nil {
		return err
	}
	defer c.close()
	events := slices.MaxFunc(f.tables[1:], func(a, b arrowTable) int { return a.rows - b.rows })
	table := f.table("postgres-export", fmt.Sprintf("export of %d events by PostgreSQL's protocol with TLS", events.rows))
	for _, way := range []struct {
		name   string
		export func(context.Context, string) (int64, error)
	}{{"rows of text", c.export}, {"binary COPY", c.copyOut}} {
		before, began, done := f.secure.residentMiB(), time.Now(), make(chan error, 1)
		go func() { done <- expectExport(ctx, way.export, "SELECT * FROM "+events.name, events.rows) }()
		peak := before
		for ; len(done) == 0; time.Sleep(5 * time.Millisecond) {
			peak = max(peak, f.secure.residentMiB())
		}
		if err := <-done; err != nil {
			return err
		}
		table.Set(way.name, "rows per second", float64(events.rows)/time.Since(began).Seconds())
		table.Set(way.name, "the server's MiB before", before)
		table.Set(way.name, "at the peak", peak)
	}
	return nil
}

// measureConnections fails if a request does, or if a client had to connect again.
func (f *frontends) measureConnections(ctx context.Context) error {
	const busy, idle = 200, 1000
	server := f.secure
	before, dials := server.residentMiB(), server.dials.Load()
	all, err := connectAll(ctx, busy+idle, server.overHTTP, server.overFlight)
	if err != nil {
		return err
	}
	defer all.close()
	rush, err := all[:busy].count(ctx, 5*f.turn)
	table := f.table("connections", fmt.Sprintf("%d busy and %d idle connections with TLS, half HTTP and half Flight", busy, idle))
	table.Set("counts per second", server.name(), rush.PerSecond())
	table.Set("p99 ms", server.name(), bench.Milliseconds(rush.Runs.P99()))
	table.Set("resident MiB before", server.name(), before)
	table.Set("resident MiB with them", server.name(), server.residentMiB())
	for _, c := range all[busy:] {
		err = cmp.Or(err, c.count(ctx))
	}
	if lost := server.dials.Load() - dials - int64(len(all)); lost != 0 {
		return errors.Join(err, fmt.Errorf("%d connections were lost", lost))
	}
	return err
}
