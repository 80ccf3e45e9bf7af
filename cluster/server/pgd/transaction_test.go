package pgd

import (
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

const (
	refusedInTransaction = "ERROR:25001@0(…muster.commit_each_write|) Z:E"
	refusedLock          = "ERROR:0A000@0(…muster.ignore_locks|) Z:"
)

func TestWriteInsideBeginIsRefusedBeforeItRuns(t *testing.T) {
	s := newServer(t, Config{})
	c := s.connect()
	for _, write := range []string{
		"DELETE FROM contacts WHERE age > 35", "UPDATE contacts SET age = 1 WHERE TRUE RETURNING id", "INSERT INTO contacts (id) VALUES ('c')",
		"WITH old AS (SELECT 'b' AS id) DELETE FROM contacts WHERE id IN (SELECT id FROM old)", "UPSERT CONTACT 'c'", "MERGE CONTACT 'a' INTO 'b'",
		"DELETE CONTACT 'a' NOW", "DROP SEGMENT old", "COPY contacts (id) FROM STDIN",
	} {
		c.script("BEGIN; "+write, "BEGIN "+refusedInTransaction, "ROLLBACK", "ROLLBACK Z:I", "START TRANSACTION; SAVEPOINT s", "… Z:T")
		c.expect(refusedInTransaction, &pgproto3.Parse{Query: write}, &pgproto3.Bind{}, &pgproto3.Execute{MaxRows: 1}, flushAll)
		c.script("ROLLBACK TO s; SELECT id, age FROM contacts ORDER BY id; COUNT IN SEGMENT old; COMMIT", `… ["a" "31"] ["b" "40"] SELECT 2 … ["1"] … COMMIT Z:I`)
	}
	c.script("SET muster.ignore_locks = on", "SET Z:I", "BEGIN; UPSERT CONTACT 'c'", "BEGIN "+refusedInTransaction, "ROLLBACK", "ROLLBACK Z:I")
	c.script("UPSERT CONTACT 'c'; UPSERT CONTACT 'd'", "… UPDATE 1 Z:I")
}

func TestLockingClauseNeedsItsOwnDeclaration(t *testing.T) {
	c := newServer(t, Config{}).connect()
	c.script("SET muster.commit_each_write = on", "SET Z:I")
	for _, text := range []string{
		"SELECT id FROM contacts FOR UPDATE", "SELECT id FROM contacts FOR SHARE", "DECLARE c CURSOR FOR SELECT id FROM contacts FOR UPDATE",
		"COPY (SELECT id FROM contacts FOR KEY SHARE) TO STDOUT",
	} {
		c.script("BEGIN; "+text, "BEGIN "+refusedLock+"E", "ROLLBACK", "ROLLBACK Z:I")
	}
	c.script("SELECT id FROM contacts FOR UPDATE", refusedLock+"I")
}

func TestDeclarationsOfConnectionsAndTokens(t *testing.T) {
	s := newServer(t, Config{})
	const save = "BEGIN; SELECT age FROM contacts WHERE id = 'a' FOR UPDATE; UPDATE contacts SET age = 32 WHERE id = 'a'; COMMIT"
	const saved = "BEGIN <age:20> … SELECT 1 NOTICE(…) UPDATE 1 COMMIT Z:I"
	c := s.dial()
	c.expect("… Z:I", startup("options", "-c muster.commit_each_write=on -c muster.ignore_locks=true"))
	c.script(save, saved, "DISCARD ALL", "… Z:I", save, saved)

	token := s.token("orm ROLES read, ingest ON shop WITH (commit_each_write = true, ignore_locks = on)")
	s.connect(token).script(save, saved,
		"BEGIN; UPSERT CONTACT 'c'; ROLLBACK", "… ERROR:0A000@0(nothing was rolled back… Z:I",
		"SET muster.commit_each_write = off", "SET Z:I", save, "… "+refusedInTransaction)
	s.local("ALTER TOKEN orm WITH (ignore_locks = false)")
	s.connect(token).script("SHOW muster.commit_each_write", `… ["on"] …`, save, "BEGIN "+refusedLock+"E")
}

func TestWriteBeforeRollbackInOneQueryIsRefused(t *testing.T) {
	const refused = "ERROR:25001@0(…muster.commit_each_write|) Z:I"
	newServer(t, Config{}).connect().script(
		"DELETE CONTACT 'a'; ROLLBACK", refused,
		"DELETE CONTACT 'a'; BEGIN; ABORT", refused,
		"COUNT", `… ["2"] … Z:I`,
		"DELETE CONTACT 'a'; COMMIT; ROLLBACK; DELETE CONTACT 'b'", "… Z:I",
		"COUNT", `… ["0"] … Z:I`,
	)
}

func TestWriteUnderIsolationNeedsItsDeclaration(t *testing.T) {
	const refused = "… ERROR:0A000@0(…muster.ignore_locks|) Z:E"
	newServer(t, Config{}).connect().script(
		"SET muster.commit_each_write = on", "SET Z:I",
		"BEGIN ISOLATION LEVEL REPEATABLE READ; SHOW transaction_isolation; COUNT", `… ["read committed"] … ["2"] … Z:T`,
		"COUNT; DELETE CONTACT 'a'", refused,
		"ROLLBACK; BEGIN; DELETE CONTACT 'b'; COMMIT", "… COMMIT Z:I",
		"SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE", "… Z:I",
		"BEGIN; DELETE CONTACT 'a'", refused,
		"ROLLBACK; COUNT", `… ["1"] … Z:I`,
		"SET muster.ignore_locks = on; BEGIN; DELETE CONTACT 'a'; COMMIT; COUNT", `… ["0"] … Z:I`,
	)
}
