package httpd

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// sentLine is a line of any kind of watch.
type sentLine struct {
	Table, Change, Key, Contact, Time, Into, Cause, Position string
	Rows                                                     []map[string]any
	Segment, Transition                                      string
	SegmentKey                                               string `json:"segment_key"`
	Initial                                                  bool
	At                                                       string
	Segments, Expired                                        map[string]string
	Mark                                                     *sentLine `json:"@progress"`
}

func (w *watcher) next() (line sentLine) {
	w.t.Helper()
	text, err := w.lines.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(text, &line)
	}
	w.position = cmp.Or(line.Mark, &line).Position
	if err != nil || w.position == "" {
		w.t.Fatalf("got %s (%v)", text, err)
	}
	return line
}

// follower resumes a watch again and again.
type follower struct {
	d              *frontend
	what, position string
}

// take returns the next lines, up to the mark that has caught up or at most so many after the first mark.
func (f *follower) take(most int) (lines []sentLine) {
	f.d.t.Helper()
	w := f.d.watch(f.what + "&from=" + f.position)
	defer w.resp.Body.Close()
	for isDone := false; !isDone; {
		line := w.next()
		lines = append(lines, line)
		isDone = len(lines) > most || line.Mark != nil && line.Mark.At != ""
	}
	f.position = w.position
	return lines
}

const allLines = 1 << 30

// gets compares the next lines, in short.
func (f *follower) gets(want ...string) (lines []sentLine) {
	f.d.t.Helper()
	var got []string
	for _, l := range f.take(allLines) {
		if l.Mark == nil {
			for _, row := range l.Rows {
				delete(row, "created_at")
				delete(row, "event_id")
				delete(row, "time")
			}
			rows, _ := json.Marshal(l.Rows)
			short := []string{l.Segment, l.Transition, l.Table, l.Change, l.Contact, l.Into, l.Time, strings.TrimPrefix(string(rows), "null")}
			got = append(got, strings.Join(strings.Fields(strings.Join(short, " ")), " "))
			lines = append(lines, l)
		}
	}
	if !slices.Equal(got, want) {
		f.d.t.Fatalf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return lines
}

func (f *follower) isRefused(status int) {
	f.d.t.Helper()
	w := f.d.watch(f.what + "&from=" + f.position)
	defer w.resp.Body.Close()
	if w.resp.StatusCode != status {
		f.d.t.Errorf("%s: status %d, want %d", f.what, w.resp.StatusCode, status)
	}
}

func (d *frontend) mustAll(statements ...string) {
	d.t.Helper()
	for _, statement := range statements {
		d.must("shop", statement)
	}
}

// correct replaces the sale that has the id of a row.
// correct stores a row, or replaces the contact's own event with its id. After a merge, another contact may have that id too.
func (d *frontend) correct(row string) {
	d.t.Helper()
	if r := d.upload("COPY sale FROM 'f.csv' WITH (replace_by_id, accept = 'shared_keys')", "contact,time,line,n\n"+row+"\n"); strings.Contains(r.body, `"error"`) {
		d.t.Fatal(r.body)
	}
}

// changingShop returns a frontend whose base shop records its changes.
func changingShop(t *testing.T, dir string, spread int) *frontend {
	d, _ := newFrontend(t, dir)
	d.must("", fmt.Sprintf("CREATE BASE shop WITH (spread = %d, changes = 3d)", spread))
	d.mustAll("CREATE ATTRIBUTE n INT", "CREATE EVENT sale (line TEXT, n INT) ID line", "CREATE EVENT visit (n INT)", "CREATE OBJECT pet (n INT)")
	return d
}

const noon, evening = "2026-12-01T12:00:00Z", "2026-12-01T18:00:00Z"

func TestLinesOfChanges(t *testing.T) {
	d := changingShop(t, "", 1)
	d.mustAll("UPSERT CONTACT 'ann' SET n = 1", "TRACK sale FOR 'ann' AT '"+noon+"' (line = 'a', n = 1)", "TRACK visit FOR 'ann' (n = 1)")
	f := &follower{d, "?changes=contacts&changes=sale&changes=pet", "start"}
	f.gets(`contacts stored ann [{"id":"ann","n":1}]`, `sale stored ann [{"line":"a","n":1}]`)

	d.mustAll("UPSERT CONTACT 'ann' SET n = 1", "TRACK sale FOR 'ann' AT '"+noon+"' (line = 'a', n = 1)", "CREATE STATIC SEGMENT all AS TRUE")
	f.gets()
	d.mustAll("UPSERT CONTACT 'ann' SET n = NULL, note = 'new'", "TRACK sale FOR 'ann' AT '"+noon+"' (line = 'b', n = 2)", "UPSERT OBJECT pet 'rex' FOR 'ann' (n = 3)")
	f.gets(`contacts updated ann [{"id":"ann","note":"new"}]`, `sale stored ann `+noon+` [{"line":"a","n":1},{"line":"b","n":2}]`, `pet updated ann [{"id":"rex","n":3}]`)
	d.correct("ann," + evening + ",b,2")
	f.gets(`sale updated ann `+noon+` [{"line":"a","n":1}]`, `sale stored ann `+evening+` [{"line":"b","n":2}]`)
	d.mustAll("DELETE FROM sale WHERE line = 'a'")
	f.gets(`sale deleted ann ` + noon + ` []`)

	onlySales := &follower{d, "?changes=sale", "start"}
	ann := onlySales.gets(`sale stored ann [{"line":"b","n":2}]`)[0]
	d.mustAll("MERGE CONTACT 'ann' INTO 'bob'")
	lines := onlySales.gets(`sale stored bob `+evening+` [{"line":"b","n":2}]`, `contacts merged ann bob []`)
	if lines[1].Key != ann.Key || lines[0].Key == ann.Key || lines[0].Cause != "merge" {
		t.Errorf("ann has the key %s, and her merge is %+v", ann.Key, lines)
	}
}

func TestErasureReachesAConsumerWhoWasAway(t *testing.T) {
	dir := t.TempDir()
	d := changingShop(t, dir, 1)
	d.mustAll("UPSERT CONTACT 'canary' SET note = 'canary'")
	f := &follower{d, "?changes=contacts&changes=sale", "start"}
	key := f.gets(`contacts stored canary [{"id":"canary","note":"canary"}]`)[0].Key
	d.mustAll("TRACK sale FOR 'canary' (line = 'canary')", "DELETE CONTACT 'canary'", "DELETE CONTACT 'canary' NOW")
	for _, line := range f.gets("contacts deleted []", "contacts erased []") {
		if line.Key != key {
			t.Errorf("the key is %s, and was %s", line.Key, key)
		}
	}
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if content, _ := os.ReadFile(path); bytes.Contains(content, []byte("canary")) {
			t.Errorf("%s has the erased contact", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestChangesWithoutWritesExpireThePosition(t *testing.T) {
	d := changingShop(t, "", 1)
	d.mustAll("UPSERT CONTACT 'ann' SET a = 1, b = 1, c = 1, d = 1")
	for _, step := range []struct {
		statements string
		status     int
	}{
		{"UPSERT CONTACT 'ann' SET a = 1.5, e = 1", http.StatusOK},
		{"CREATE ATTRIBUTE f INT;DROP ATTRIBUTE f;ALTER EVENT visit KEEP 9d;ALTER BASE shop WITH (changes = 1d)", http.StatusOK},
		{"RENAME ATTRIBUTE b TO other", http.StatusGone},
		{"DROP ATTRIBUTE c", http.StatusGone},
		{"ALTER ATTRIBUTE d TYPE TEXT", http.StatusGone},
		{"ALTER EVENT sale KEEP 9d", http.StatusGone},
		{"ALTER BASE shop WITH (changes = none);ALTER BASE shop WITH (changes = 1d)", http.StatusGone},
		{"ALTER BASE shop WITH (changes = none)", http.StatusBadRequest},
	} {
		f := &follower{d, "?changes=contacts&changes=sale", "start"}
		f.take(allLines)
		d.mustAll(strings.Split(step.statements, ";")...)
		if f.isRefused(step.status); t.Failed() {
			t.Fatal("after", step.statements)
		}
	}
}

func TestRunningWatchOfChangesFollowsTheSchema(t *testing.T) {
	d := changingShop(t, "", 1)
	d.mustAll("ALTER EVENT visit KEEP 9d", "CREATE LIVE SEGMENT some AS n > 0")
	w := d.watch("WATCH CHANGES OF contacts, visit")
	defer w.resp.Body.Close()
	w.next()
	if mark := w.next().Mark; len(mark.Expired) != 1 || mark.Expired["visit"] >= mark.At {
		t.Errorf("the mark is %+v", mark)
	}
	(&follower{d, "?changes=contacts", w.position}).isRefused(http.StatusGone)
	(&follower{d, "?segment=some", w.position}).isRefused(http.StatusBadRequest)
	d.mustAll("UPSERT CONTACT 'ann' SET later = 1")
	if line := w.next(); line.Rows[0]["later"] != 1.0 {
		t.Errorf("the line is %+v", line)
	}
	d.mustAll("RENAME ATTRIBUTE later TO other")
	w.expect(`{"@error":{"code":"POSITION_EXPIRED"`)
}

// randomWrite returns a statement on a few contacts, or a row that corrects a sale.
func randomWrite(r *rand.Rand) string {
	id, n, at := fmt.Sprint("c", r.IntN(25)), r.IntN(6), []string{noon, evening}[r.IntN(2)]
	contact := "'" + id + "'"
	all := []string{
		fmt.Sprintf("UPSERT CONTACT %s SET n = %d", contact, n),
		fmt.Sprintf("UPDATE contacts SET n = %d WHERE n = %d", r.IntN(6), n),
		fmt.Sprintf("TRACK sale FOR %s AT '%s' (line = '%s-%d', n = %d)", contact, at, id, r.IntN(2), n),
		fmt.Sprintf("TRACK visit FOR %s AT '%s' (n = %d)", contact, at, n),
		fmt.Sprintf("UPSERT OBJECT pet 'p%d' FOR %s (n = %d)", r.IntN(2), contact, n),
	}
	all = append(slices.Repeat(all, 3),
		fmt.Sprintf("DELETE OBJECT pet 'p%d' FOR %s", r.IntN(2), contact),
		fmt.Sprintf("%s,%s,%s-%d,%d", id, at, id, r.IntN(2), n),
		fmt.Sprintf("CREATE OR REPLACE LIVE SEGMENT some AS DID visit AND n > %d", n),
		"DROP SEGMENT IF EXISTS some",
		fmt.Sprintf("DELETE FROM visit WHERE contact = %s AND n < 3", contact),
		fmt.Sprintf("MERGE CONTACT %s INTO 'c%d'", contact, r.IntN(25)),
		"DELETE CONTACT "+contact+[]string{"", "", " NOW"}[r.IntN(3)],
	)
	return all[r.IntN(len(all))]
}

// selects compares the lines of an answer in CSV with some others, in any order.
func (d *frontend) selects(statement string, got []string) {
	d.t.Helper()
	want := strings.Fields(d.must("shop", statement))
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		d.t.Fatalf("%s: the copy has\n%v\nand the base\n%v", statement, got, want)
	}
}

// copiedRows is what a consumer holds.
type copiedRows []copiedRow

type copiedRow struct{ table, key, time, text string }

func (c *copiedRows) apply(l *sentLine) {
	*c = slices.DeleteFunc(*c, func(r copiedRow) bool {
		return r.key == l.Key && (l.Table == "contacts" && len(l.Rows) == 0 || r.table == l.Table && (l.Time == "" || r.time == l.Time))
	})
	for _, row := range l.Rows {
		time, _ := row["time"].(string)
		*c = append(*c, copiedRow{l.Table, l.Key, time, fmt.Sprintf("%s,%v,%v", l.Contact, cmp.Or(row["time"], row["id"]), cmp.Or(row["n"], any("")))})
	}
}

func TestCopyFromChangesEqualsTheBase(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	d := changingShop(t, "", 4)
	for range testseed.Rounds(12) {
		var held copiedRows
		f := &follower{d, "?changes=contacts&changes=sale&changes=visit&changes=pet", "start"}
		for _, most := range append(slices.Repeat([]int{6}, 15), allLines) {
			for range 4 {
				switch write := randomWrite(r); {
				// A contact may be merged already, or into itself, and the id of a sale may be taken.
				case strings.HasPrefix(write, "MERGE"), strings.HasSuffix(write, "NOW"), strings.HasPrefix(write, "TRACK sale"):
					d.ask("shop", write, "")
				case strings.HasPrefix(write, "c"):
					d.correct(write)
				default:
					d.mustAll(write)
				}
			}
			for _, line := range f.take(1 + r.IntN(most) + most/2) {
				held.apply(&line)
			}
		}
		for table, columns := range map[string]string{"contacts": "id AS contact, id, n", "sale": "contact, time, n", "visit": "contact, time, n", "pet": "contact, id, n"} {
			var texts []string
			for _, row := range held {
				if row.table == table {
					texts = append(texts, row.text)
				}
			}
			d.selects("SELECT "+columns+" FROM "+table, texts)
		}
	}
}

func TestNewSegmentJoinsAWatch(t *testing.T) {
	d := changingShop(t, "", 4)
	d.mustAll("UPSERT CONTACT 'ann' SET n = 1", "CREATE LIVE SEGMENT near AS n = 1")
	f := &follower{d, "?segment=near", "start"}
	f.gets("near entered ann")
	d.mustAll("CREATE LIVE SEGMENT other AS n > 0", "UPSERT CONTACT 'ann' SET n = 2")
	f.what = "?segment=near&segment=other"
	f.gets("near left ann", "other entered ann")
	f.gets()
	// The consumer would keep members of the first segment with that name.
	d.mustAll("DROP SEGMENT other", "CREATE LIVE SEGMENT other AS n > 5")
	f.isRefused(http.StatusGone)
}

// copiedMembers are those that a consumer of WATCH SEGMENTS holds.
type copiedMembers struct {
	names   map[string]string
	members map[[2]string]bool // by the segment's key and the contact
}

func (c *copiedMembers) apply(t *testing.T, l *sentLine) {
	member := [2]string{l.SegmentKey, l.Contact}
	switch {
	case l.Mark != nil:
		c.names = l.Mark.Segments
		maps.DeleteFunc(c.members, func(m [2]string, _ bool) bool { return c.names[m[0]] == "" })
	case c.names[l.SegmentKey] != l.Segment, c.members[member] == (l.Transition == "entered"):
		t.Fatalf("%+v is double, or lacks a line before it", l)
	case l.Transition == "entered":
		c.members[member] = true
	default:
		delete(c.members, member)
	}
}

func TestCopyOfAllSegmentsEqualsTheBase(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	d := changingShop(t, "", 4)
	d.mustAll("ALTER BASE shop WITH (changes = none)") // so the feeds are emptied with the last segment
	held := copiedMembers{members: map[[2]string]bool{}}
	f := &follower{d, "?segments=all", "start"}
	for range testseed.Rounds(40) {
		for _, most := range []int{1, 2, 4, 8, 8, allLines} {
			name, other := fmt.Sprint("s", r.IntN(3)), fmt.Sprint("s", r.IntN(3))
			d.ask("shop", []string{
				fmt.Sprintf("CREATE OR REPLACE LIVE SEGMENT %s AS n < %d", name, r.IntN(6)), "DROP SEGMENT " + name, "RENAME SEGMENT " + name + " TO " + other, "COUNT",
			}[r.IntN(4)], "")
			for range 3 {
				d.mustAll(fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %d", r.IntN(25), r.IntN(6)))
			}
			for _, line := range f.take(most) {
				held.apply(t, &line)
			}
		}
		if live := strings.Count(d.must("shop", "SHOW SEGMENTS"), ",live,"); live != len(held.names) {
			t.Fatalf("the base has %d segments, and the mark %v", live, held.names)
		}
		for key, name := range held.names {
			var contacts []string
			for member := range held.members {
				if member[0] == key {
					contacts = append(contacts, member[1])
				}
			}
			d.selects("SELECT id FROM contacts WHERE IN SEGMENT "+name, contacts)
		}
	}
}

func TestRunningWatchOfAllSegments(t *testing.T) {
	testseed.SkipIfQuick(t)
	d := changingShop(t, "", 4)
	d.mustAll("ALTER BASE shop WITH (changes = none)", "UPSERT CONTACT 'ann' SET n = 1")
	w := d.watch("WATCH SEGMENTS WITH (fields = (n))")
	defer w.resp.Body.Close()
	held := copiedMembers{members: map[[2]string]bool{}}
	for _, step := range []struct {
		statement string
		members   int
	}{
		{"CREATE LIVE SEGMENT a AS n = 1", 1}, {"CREATE LIVE SEGMENT b AS n > 0", 2}, {"UPSERT CONTACT 'ann' SET n = 2", 1}, {"DROP SEGMENT a", 1},
		{"DROP SEGMENT b", 0}, {"CREATE LIVE SEGMENT b AS n > 1", 1},
	} {
		d.mustAll(step.statement)
		for len(held.members) != step.members {
			held.apply(t, new(w.next()))
		}
	}
}

func TestChangesOutlastARestart(t *testing.T) {
	dir := t.TempDir()
	d, stop := newFrontend(t, dir)
	d.must("", "CREATE BASE shop WITH (spread = 1, changes = 1d)")
	f := &follower{d, "?changes=contacts", "start"}
	f.gets()
	const contacts = 15_000 // their records are in files, in blocks that wait for those, and in the tail
	rows := []byte("id\n")
	for i := range contacts {
		rows = fmt.Appendf(rows, "c%d\n", i)
	}
	d.post("/v1/bases/shop/contacts", "text/csv", rows).result(t)
	before := (&follower{d, f.what, f.position}).take(allLines)
	stop()
	f.d, _ = newFrontend(t, dir)
	after := f.take(allLines)
	if last := contacts; len(after) != contacts+2 || after[last].Key != before[last].Key || after[last].Position != before[last].Position {
		t.Errorf("%d lines, and %d before the restart", len(after), len(before))
	}
}

func TestWatchesWithoutTheRolePersonal(t *testing.T) {
	d, admin := lockedFrontend(t, Config{})
	run := func(statements ...string) {
		t.Helper()
		for _, statement := range statements {
			d.says("POST /v1/query?base=shop", statement, http.StatusOK, "", "Authorization", admin)
		}
	}
	run("CREATE BASE shop WITH (spread = 1, changes = 1d)", "CREATE USER ann PASSWORD 'a long password'", "GRANT export ON shop TO ann",
		"CREATE ATTRIBUTE email TEXT PERSONAL WITH (history = 9d)", "UPSERT CONTACT 'c' SET email = 'canary', n = 1",
		"CREATE LIVE SEGMENT open AS n = 1", "CREATE LIVE SEGMENT secret AS email = 'canary'")
	login := []string{"Authorization", basic("ann:a long password")}
	changes, segments := d.watch("?changes=contacts&changes=email_changed&from=start", login...), d.watch("?segments=all&from=start", login...)
	changes.next()
	if row := changes.next().Rows[0]; row["email"] != nil || row["n"] == nil {
		t.Errorf("the row is %v", row)
	}
	if row := changes.next().Rows[0]; row["new"] != nil || row["time"] == nil {
		t.Errorf("the row of the history is %v", row)
	}
	if names := segments.next().Mark.Segments; len(names) != 1 || segments.next().Segment != "open" {
		t.Errorf("the segments are %v", names)
	}
	changes.expect(`{"@progress"`)
	segments.expect(`{"@progress"`)
	// The consumers lack the values and the members that they may see from now on.
	run("ALTER ATTRIBUTE email NOT PERSONAL")
	for what, w := range map[string]*watcher{"?changes=contacts&changes=email_changed": changes, "?segments=all": segments} {
		w.expect(`{"@error":{"code":"POSITION_EXPIRED"`)
		d.watch(what+"&from="+w.position, login...).expect(`{"error":{"code":"POSITION_EXPIRED"`)
	}
}
