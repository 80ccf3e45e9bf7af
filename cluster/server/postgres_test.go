package server

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/transport/certs"
)

func TestPostgresPorts(t *testing.T) {
	dir := t.TempDir()
	if _, err := certs.Make(dir, certs.Options{Hosts: []string{"127.0.0.1"}}); err != nil {
		t.Fatal(err)
	}
	set, err := certs.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	serve := func(cfg Config) Config {
		cfg.HTTP = socket(t)
		s, err := Start(cfg)
		if err != nil {
			t.Fatal(err)
		}
		s.Open()
		t.Cleanup(func() { s.Stop(0, 0) })
		return cfg
	}
	plain, secure, off := serve(Config{}), serve(Config{Certificate: set.Server}), serve(Config{NoPostgres: true})
	split := serve(Config{Certificate: set.Server, Postgres: socket(t)})
	verified := "sslmode=verify-full&sslrootcert=" + certs.AuthorityFile(dir)
	for _, c := range []struct {
		port             net.Listener
		options, refusal string
	}{
		{plain.HTTP, "sslmode=prefer", ""}, {plain.HTTP, "sslmode=require", "refused TLS"}, {off.HTTP, "sslmode=disable", "speaks HTTP"},
		{secure.HTTP, verified, ""}, {secure.HTTP, verified + "&sslnegotiation=direct", ""}, {secure.HTTP, "sslmode=disable", "requires TLS"},
		{split.Postgres, verified, ""}, {split.Postgres, "sslmode=disable", "requires TLS"}, {split.HTTP, "sslmode=disable", "speaks HTTP"},
	} {
		conn, err := pgconn.Connect(t.Context(), fmt.Sprintf("postgresql://ann@%s/postgres?%s", c.port.Addr(), c.options))
		if err == nil {
			err = conn.Exec(t.Context(), "SHOW BASES").Close()
			conn.Close(t.Context())
		}
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%s: got %v, want %q", c.options, err, c.refusal)
		}
	}

	// Most clients cancel without TLS, and are not answered.
	cancel, _ := (&pgproto3.CancelRequest{SecretKey: []byte("none")}).Encode(nil)
	conn, err := net.Dial("tcp", secure.HTTP.Addr().String())
	if got := exchange(t, conn, err, cancel); got != "" {
		t.Errorf("a request to cancel is answered with %q", got)
	}
	conn, err = tls.Dial("tcp", split.Postgres.Addr().String(), &tls.Config{InsecureSkipVerify: true})
	if got := exchange(t, conn, err, []byte("GET / HTTP/1.1\r\n\r\n")); !strings.Contains(got, "speaks PostgreSQL's protocol") {
		t.Errorf("HTTP is answered with %q", got)
	}
}

// exchange sends some bytes and nothing more, and returns all that comes back.
func exchange(t *testing.T, conn net.Conn, err error, request []byte) string {
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.Write(request)
	conn.(interface{ CloseWrite() error }).CloseWrite()
	answer, _ := io.ReadAll(conn)
	return string(answer)
}
