package pgd

import (
	"errors"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

// copyOneContact does without the driver's CopyFrom, which waits under a mutex and so stops virtual time.
func copyOneContact(c *pgx.Conn) error {
	f := c.PgConn().Frontend()
	f.Send(&pgproto3.Query{String: "COPY contacts (id) FROM STDIN"})
	for {
		if err := f.Flush(); err != nil {
			return err
		}
		m, err := f.Receive()
		switch m := m.(type) {
		case *pgproto3.CopyInResponse:
			f.Send(&pgproto3.CopyData{Data: []byte("copied\n")})
			f.Send(&pgproto3.CopyDone{})
		case *pgproto3.ErrorResponse:
			return errors.New(m.Message)
		case *pgproto3.ReadyForQuery, nil:
			return err
		}
	}
}

func TestConnectionsWaitForTheirPlaces(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		n := fixture.Node(t, node.Config{})
		socket, err := fixture.NetworkOf(t).Listen()
		if err != nil {
			t.Fatal(err)
		}
		s := &testServer{t, New(Config{}), api.New(n, api.Config{}), socket.Addr().String()}
		s.Open(s.svc)
		go s.Serve(socket)
		defer s.Stop(0)
		s.local("CREATE BASE shop WITH (spread = 1)")
		cfg, err := pgx.ParseConfig("postgres://user@" + s.addr + "/shop?sslmode=disable")
		if err != nil {
			t.Fatal(err)
		}
		cfg.DialFunc = fixture.NetworkOf(t).DialContext
		writes := []func(*pgx.Conn) error{
			func(c *pgx.Conn) error {
				_, err := c.Exec(t.Context(), "INSERT INTO contacts (id) VALUES ('simple')")
				return err
			},
			func(c *pgx.Conn) error {
				_, err := c.Exec(t.Context(), "INSERT INTO contacts (id) VALUES ($1)", "extended")
				return err
			},
			copyOneContact,
		}
		leave := fixture.FillWriteQueue(t, n)
		done := make(chan error, len(writes))
		for _, write := range writes {
			conn, err := pgx.ConnectConfig(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close(t.Context())
			go func() { done <- write(conn) }()
		}
		time.Sleep(3 * admission.StatementWait)
		if count := s.local("COUNT"); len(done) > 0 || count != "0" {
			t.Errorf("without places, %d writes have ended and %s contacts are stored", len(done), count)
		}
		leave()
		for range writes {
			if err := <-done; err != nil {
				t.Error(err)
			}
		}
		if count := s.local("COUNT"); count != "3" {
			t.Errorf("%s contacts are stored", count)
		}
	})
}
