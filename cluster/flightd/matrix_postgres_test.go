package flightd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/server/pgd"
)

func (m *matrix) servePostgres(logger *slog.Logger) *pgd.Server {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	m.must(err)
	port, server := listener.Guard(socket, listener.Config{Postgres: true}), pgd.New(pgd.Config{Logger: logger, Slow: 1})
	m.Cleanup(func() { port.Close() })
	m.postgres = socket.Addr().String()
	server.Open(m.svc)
	go server.Serve(port.Postgres())
	return server
}

// postgresQuery sends a statement, and returns the columns and rows.
type postgresQuery func(ctx context.Context, c *pgconn.PgConn, text string) (string, error)

func simpleQuery(ctx context.Context, c *pgconn.PgConn, text string) (told string, _ error) {
	results, err := c.Exec(ctx, text).ReadAll()
	for _, r := range results {
		told += fmt.Sprintf("%v %s", r.FieldDescriptions, r.Rows)
	}
	return told, err
}

func preparedQuery(ctx context.Context, c *pgconn.PgConn, text string) (string, error) {
	described, err := c.Prepare(ctx, "s", text, nil)
	if err != nil {
		return "", err
	}
	r := c.ExecPrepared(ctx, "s", nil, nil, []int16{1}).Read()
	return fmt.Sprintf("%v %s", described.Fields, r.Rows), r.Err
}

func copyContact(ctx context.Context, c *pgconn.PgConn, _ string) (string, error) {
	_, err := c.CopyFrom(ctx, strings.NewReader("c7\n"), "COPY contacts (id) FROM STDIN")
	return "", err
}

// wholeCatalog stands for the routes that list what there is.
const wholeCatalog = `SELECT datname, NULL, NULL FROM pg_database UNION ALL SELECT table_name, column_name, NULL FROM information_schema.columns
	UNION ALL SELECT schemaname, viewname, definition FROM pg_views`

// overPostgres also sends what the protocol has in the place of two routes. It has neither WATCH nor USE.
func (m *matrix) overPostgres(query postgresQuery) func(string) (reply, bool) {
	return func(request string) (reply, bool) {
		query := query
		switch {
		case request == "POST /v1/bases/shop/contacts":
			query = copyContact
		case request == "GET /v1/statements", request == "GET /v1/bases/shop/schema":
			request = wholeCatalog
		case isRoute(request), isWatch(request), strings.HasPrefix(request, "USE"):
			return reply{}, false
		}
		got := m.askPostgres("shop", query, request)
		if strings.Contains(got.text, "FATAL") && got.outcome == forbidden && request != wholeCatalog {
			// Without a role on the base the caller cannot connect to it, but may ask what needs none.
			if without := m.askPostgres("postgres", query, request); !strings.Contains(without.text, "3D000") {
				return without, true
			}
		}
		return got, true
	}
}

func (m *matrix) askPostgres(database string, query postgresQuery, request string) (got reply) {
	cfg, err := pgconn.ParseConfig(fmt.Sprintf("postgresql://anybody:%s@%s/%s?sslmode=disable", m.token, m.postgres, database))
	m.must(err)
	cfg.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { got.text += n.Message + n.Hint }
	c, err := pgconn.ConnectConfig(m.ctx, cfg)
	if err == nil {
		defer c.Close(m.ctx)
		var told string
		told, err = query(m.ctx, c, request)
		got.text += told
	}
	if err == nil {
		return reply{done, got.text}
	}
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		m.Fatal(err)
	}
	if got.text += fmt.Sprint(refusal, refusal.Detail, refusal.Hint); refusal.Code == "42501" {
		return reply{forbidden, got.text}
	}
	return reply{failed, got.text}
}
