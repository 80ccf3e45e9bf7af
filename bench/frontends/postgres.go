package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// postgresClient sends each statement as most drivers do: it is parsed, bound, described and executed, in one round trip.
type postgresClient struct{ *pgconn.PgConn }

func (s *server) overPostgres() (connection, error) {
	cfg, err := pgconn.ParseConfig("postgresql://app@" + s.httpAddr + "/bench?sslmode=disable")
	if err != nil {
		return nil, err
	}
	cfg.TLSConfig, cfg.Password = s.tls, s.token
	cfg.DialFunc = func(ctx context.Context, _, addr string) (net.Conn, error) { return s.dial(ctx, addr) }
	c, err := pgconn.ConnectConfig(context.Background(), cfg)
	return postgresClient{c}, err
}

func (c postgresClient) count() error {
	_, err := c.export(countStatement)
	return err
}

func (c postgresClient) export(statement string) (rows int64, err error) {
	answer := c.ExecParams(context.Background(), statement, nil, nil, nil, nil)
	for answer.NextRow() {
		rows++
	}
	_, err = answer.Close()
	return rows, err
}

func (c postgresClient) copyOut(statement string) (int64, error) {
	tag, err := c.CopyTo(context.Background(), io.Discard, "COPY ("+statement+") TO STDOUT (FORMAT binary)")
	return tag.RowsAffected(), err
}

func (c postgresClient) close() { _ = c.Close(context.Background()) }

// postgres compares counts with those over HTTP, and exports all events while it watches the server's memory.
func (r *run) postgres() error {
	short := r.inShortTurns()
	for _, s := range []*server{r.plain, r.secure} {
		with := map[bool]string{true: " with TLS and token"}[s.tls != nil]
		err := short.compare("counts/s of 8 clients"+with, side{"HTTP", short.countsOf8(s.overHTTP)}, side{"PostgreSQL", short.countsOf8(s.overPostgres)})
		if err != nil {
			return err
		}
	}
	c, err := r.secure.overPostgres()
	if err != nil {
		return err
	}
	defer c.close()
	return errors.Join(r.exportEvents("as rows of text", c.export), r.exportEvents("by binary COPY", c.(postgresClient).copyOut))
}

func (r *run) exportEvents(how string, export func(statement string) (int64, error)) error {
	before, done, peak := r.secure.residentMiB(), make(chan struct{}), make(chan int)
	go func() {
		for most := before; ; {
			select {
			case <-done:
				peak <- most
				return
			case <-time.After(5 * time.Millisecond):
				most = max(most, r.secure.residentMiB())
			}
		}
	}()
	begin := time.Now()
	rows, err := export("SELECT * FROM purchase")
	took := time.Since(begin)
	close(done)
	most := <-peak
	if err != nil || rows != int64(r.events) {
		return errors.Join(err, fmt.Errorf("%d rows came", rows))
	}
	fmt.Printf("| export of %d events %s with TLS, %.0f rows/s: the server's MiB | at the peak: %d | before: %d | %.2f |\n",
		rows, how, float64(rows)/took.Seconds(), most, before, float64(most)/float64(before))
	return nil
}
