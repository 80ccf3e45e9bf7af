package pgsource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

func configOf(location string) (*pgconn.Config, error) {
	// The parsers' errors quote the text. A password with an unescaped / or ? would be read, and shown, as a host and a database.
	errMalformed := errors.New("the connection string is not valid, or a file that it names cannot be read; " +
		"write postgresql://USER@HOST:PORT/DATABASE, with %XX for special characters")
	_, rest, _ := strings.Cut(location, "://")
	if end := strings.IndexAny(rest, "/?#"); end >= 0 && strings.Contains(rest[end:], "@") || strings.Count(rest, "@") > 1 {
		return nil, errMalformed
	}
	cfg, err := pgconn.ParseConfig(location)
	if err != nil {
		return nil, errMalformed
	}
	cfg.ConnectTimeout = cmp.Or(cfg.ConnectTimeout, connectTimeout)
	cfg.RuntimeParams["client_encoding"] = "UTF8"
	cfg.RuntimeParams["application_name"] = cmp.Or(cfg.RuntimeParams["application_name"], "muster")
	return cfg, takeClientSettings(cfg)
}

// takeClientSettings applies those of libpq's parameters that pgconn would send to the server, which refuses them.
func takeClientSettings(cfg *pgconn.Config) error {
	take := func(name string) string {
		defer delete(cfg.RuntimeParams, name)
		return cfg.RuntimeParams[name]
	}
	for _, name := range []string{"tcp_user_timeout", "sslcompression", "load_balance_hosts", "fallback_application_name"} {
		take(name) // they change nothing about what is read, or how safely
	}
	gssMode := cmp.Or(take("gssencmode"), os.Getenv("PGGSSENCMODE"))
	if gssMode == "require" {
		return errors.New("gssencmode=require is not supported; encrypt the connection with sslmode")
	}
	address := cmp.Or(take("hostaddr"), os.Getenv("PGHOSTADDR"))
	if address != "" {
		if net.ParseIP(address) == nil || strings.HasPrefix(cfg.Host, "/") {
			return errors.New("hostaddr is one IP address, and needs a host beside it")
		}
		cfg.LookupFunc = func(context.Context, string) ([]string, error) { return []string{address}, nil }
	}

	var enabled, idle, interval, count int
	for name, number := range map[string]*int{"keepalives": &enabled, "keepalives_idle": &idle, "keepalives_interval": &interval, "keepalives_count": &count} {
		var err error
		*number, err = strconv.Atoi(cmp.Or(take(name), keepAliveDefault))
		if err != nil {
			return fmt.Errorf("%s is a whole number", name)
		}
	}
	probes := net.KeepAliveConfig{Enable: enabled != 0, Idle: time.Duration(idle) * time.Second, Interval: time.Duration(interval) * time.Second, Count: count}
	cfg.DialFunc = (&net.Dialer{KeepAlive: -1, KeepAliveConfig: probes}).DialContext
	return nil
}

// keepAliveDefault has a silent peer noticed after four minutes: 15 probes, 15 seconds apart.
const keepAliveDefault = "15"
