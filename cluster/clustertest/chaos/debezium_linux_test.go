package chaos

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

const postgresPort = "15432"

// startPostgres returns a function that runs statements in a new PostgreSQL, as Debian installs it.
func startPostgres(t *testing.T, host string) (run func(string)) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if len(found) == 0 {
		t.Fatal("this needs Debian's package postgresql")
	}
	dir, err := os.MkdirTemp("", "muster-postgres")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	var user *syscall.Credential
	if os.Geteuid() == 0 { // whom PostgreSQL refuses
		user = &syscall.Credential{Uid: 65534, Gid: 65534}
		must(t, os.Chown(dir, 65534, 65534))
	}
	program := func(name string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(found[0], name), args...)
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Credential: user}
		return cmd
	}
	psql := func(statements string) *exec.Cmd {
		return program("psql", "-X", "-h", host, "-p", postgresPort, "-U", "postgres", "-v", "ON_ERROR_STOP=1", "-c", statements)
	}
	complete(t, program("initdb", "-D", dir, "-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-sync", "--no-locale"))
	background(t, program("postgres", "-D", dir, "-h", host, "-p", postgresPort, "-k", "", "-c", "wal_level=logical"), syscall.SIGQUIT)
	eventually(t, "PostgreSQL to answer", func() error { return psql("SELECT 1").Run() })
	return func(statements string) { complete(t, psql(statements)) }
}

// startDebezium runs the connector of docs/how-to/read-from-kafka.md.
func (k *realKafka) startDebezium() {
	worker := k.file("worker.properties", fmt.Sprintf(`bootstrap.servers=%s
listeners=http://%s:18083
key.converter=org.apache.kafka.connect.json.JsonConverter
value.converter=org.apache.kafka.connect.json.JsonConverter
value.converter.schemas.enable=true
value.converter.replace.null.with.default=false
offset.storage.file.filename=%s/offsets
plugin.discovery=service_load
`, k.address(), k.host, k.dir))
	connector := k.file("connector.properties", fmt.Sprintf(`name=shop
connector.class=io.debezium.connector.postgresql.PostgresConnector
plugin.name=pgoutput
database.hostname=%s
database.port=%s
database.user=postgres
database.dbname=postgres
topic.prefix=shop
`, k.host, postgresPort))
	background(k.t, k.java("org.apache.kafka.connect.cli.ConnectStandalone", worker, connector), syscall.SIGKILL)
}

func TestRealDebezium(t *testing.T) {
	k := startKafka(t)
	sql := startPostgres(t, k.host)
	sql(`CREATE TABLE customers (customer_id int PRIMARY KEY, plan text DEFAULT 'free', ltv numeric(10,2), score numeric, born date,
			seen timestamp, paid timestamptz, tags text[], notes text);
		ALTER TABLE customers ALTER notes SET STORAGE EXTERNAL;
		INSERT INTO customers VALUES
			(1, 'pro', 1234.50, 0.125, '1969-07-20', '2026-01-02 03:04:05.678', '2026-01-02 03:04:05+02', '{vip,new}', repeat('long ', 2000)),
			(2, 'free', -0.05, NULL, NULL, NULL, NULL, NULL, 'short');
		CREATE TABLE orders (order_id int PRIMARY KEY, customer_id int, placed timestamptz, total numeric(10,2));
		INSERT INTO orders VALUES (7, 1, '2026-01-03 10:00Z', 19.99)`)
	k.startDebezium()
	p := newCluster(t, "--trigger-hosts", k.address()).add()
	start(p)
	p.ask("CREATE BASE " + base)
	p.ask("CREATE SOURCE customers FROM '" + k.url("shop.public.customers") + "' INTO contacts (*, id = customer_id) WITH (envelope = debezium)")
	p.ask("CREATE SOURCE orders FROM '" + k.url("shop.public.orders") + "' INTO purchase (*, contact = customer_id, time = placed, event_id = order_id) " +
		"WITH (envelope = debezium)")
	await := func(statement, want string) {
		t.Helper()
		eventually(t, statement, func() error {
			got, err := p.query(t.Context(), statement)
			if err == nil && got != want {
				return fmt.Errorf("got\n%s\nwant\n%s\n%s", got, want, p.ask("SHOW SOURCES"))
			}
			return err
		})
	}
	await("SELECT id FROM contacts WHERE ltv = 1234.5 AND score = 0.125 AND born = '1969-07-20' AND seen = '2026-01-02 03:04:05.678Z' "+
		"AND paid = '2026-01-02 01:04:05Z' AND tags HAS 'vip' AND DID purchase[total = 19.99]", "1")
	await("SELECT id FROM contacts WHERE ltv = -0.05", "2")
	sql(`UPDATE customers SET plan = NULL, ltv = 1300 WHERE customer_id = 1;
		DELETE FROM customers WHERE customer_id = 2;
		INSERT INTO customers (customer_id, notes) VALUES (3, 'new');
		INSERT INTO customers (customer_id, born) VALUES (4, 'infinity');
		DELETE FROM orders;
		INSERT INTO orders VALUES (7, 1, '2026-01-03 10:00Z', 19.99), (8, 1, '2026-01-04 10:00Z', 5)`)
	await("SELECT id, plan, length(notes), ltv = 1300 FROM contacts ORDER BY id", "1,,10000,true\n3,free,3,")
	await("SELECT count(*), sum(total) = 24.99 FROM purchase", "2,true")
	eventually(t, "the infinite date to be parked", func() error {
		if parked := p.ask("SHOW PARKED OF SOURCE customers"); !strings.Contains(parked, "infinity") {
			return fmt.Errorf("parked are %q", parked)
		}
		return nil
	})
}
