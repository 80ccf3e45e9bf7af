package load

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

// These tests take statements from what a load prints, run them, and compare the base with later files.

// follow applies the first remedy of each point of a refusal, and returns the job's statement from then on.
func (s *shop) follow(job, refusal string) string {
	var options string
	for line := range strings.Lines(refusal) {
		remedy, comment, _ := strings.Cut(strings.TrimSpace(line), " -- ")
		remedy = strings.TrimPrefix(strings.TrimSuffix(remedy, ";"), "add to the load: ")
		switch {
		case strings.HasPrefix(remedy, "WITH ("):
			options += remedy[len("WITH ("):len(remedy)-1] + ", "
		case strings.HasPrefix(remedy, "CREATE "), strings.HasPrefix(remedy, "ALTER "):
			s.ask(remedy)
		case strings.HasPrefix(remedy, "COPY ") && strings.HasPrefix(comment, "once"):
			s.says(remedy)
		case strings.HasPrefix(remedy, "COPY "):
			job = remedy
		}
	}
	return strings.Replace(job, "WITH (", "WITH ("+options, 1)
}

// table is a file's columns and rows. The first column identifies a row.
type table [][]string

func tableOf(text string) (t table) {
	for line := range strings.FieldsSeq(text) {
		t = append(t, strings.Split(line, ","))
	}
	return t
}

// scheduledJob loads tables of one shape into one kind of target.
type scheduledJob struct {
	name, setup string
	statement   string // FILE stands for the path
	key         string // what the target calls the first column
	isJSON      bool
	inFolders   bool // each night has a folder dt=…
	fixed       table
}

var scheduledJobs = []scheduledJob{
	{name: "contacts", statement: "COPY contacts FROM FILE WITH (strict)", key: "id"},
	{name: "snapshot of JSON", statement: "COPY contacts FROM FILE WITH (strict, delete_missing = 0)", key: "id", isJSON: true},
	{name: "objects", setup: "CREATE OBJECT card", statement: "COPY card FROM FILE WITH (strict)", key: "id", fixed: tableOf("contact a")},
	{name: "look-up", statement: "COPY product FROM FILE WITH (strict, lookup_key = sku)", key: "sku"},
	{name: "events", statement: "COPY sale FROM FILE WITH (strict, rows = 'corrected', key = (code))", key: "code", fixed: ofOneDay},
	{name: "events of JSON", statement: "COPY sale FROM FILE WITH (strict, replace_since = '2026-01-01')", key: "code", fixed: ofOneDay, isJSON: true},
	{name: "partitions", setup: "CREATE EVENT sale (code TEXT, dt DATE) WITH (batch_labels = (dt))", statement: "COPY sale FROM FILE WITH (strict, rows = 'corrected', key = (code))", key: "code", fixed: ofOneDay, inFolders: true},
}

var ofOneDay = tableOf("contact,time a,2026-01-05T10:00:07Z")

// write stores the file of a night, and returns its path as a statement has it.
func (j *scheduledJob) write(s *shop, night int, rows table) string {
	header := slices.Concat([]string{j.key}, rows[0][1:])
	var fixedCells []string
	if j.fixed != nil {
		header = append(header, j.fixed[0]...)
		fixedCells = j.fixed[1]
	}
	text := strings.Join(header, ",") + "\n"
	if j.isJSON {
		text = ""
	}
	for _, row := range rows[1:] {
		cells := slices.Concat(row, fixedCells)
		if j.isJSON {
			text += jsonRow(header, cells) + "\n"
		} else {
			text += strings.Join(cells, ",") + "\n"
		}
	}
	name := fmt.Sprintf("night%d.csv", night)
	if j.isJSON {
		name = fmt.Sprintf("night%d.ndjson", night)
	} else if j.inFolders {
		name = fmt.Sprintf("dt=2026-01-0%d/part.csv", 5+night)
	}
	return "'" + s.file(name, text) + "'"
}

// jsonRow writes a cell as a number or a truth value where JSON allows that, and an empty one as null.
func jsonRow(header, cells []string) string {
	row := map[string]any{}
	for i, cell := range cells {
		row[header[i]] = cell
		if literal := cmp.Or(cell, "null"); json.Valid([]byte(literal)) {
			row[header[i]] = json.RawMessage(literal)
		}
	}
	text, _ := json.Marshal(row)
	return string(text)
}

func (j *scheduledJob) target() string { return strings.Fields(j.statement)[1] }

var (
	fileOfCopy = regexp.MustCompile(`FILE|'/[^']*'`)
	lastZeros  = regexp.MustCompile(`\.0+$|(\.[0-9]*[1-9])0+$`)
	lostColumn = regexp.MustCompile(`the file has no column (\w+)|has a value for (\w+), or even that key`)
)

// run loads a night, doing what each refusal says. A refusal must change nothing. It returns all of them.
func (j *scheduledJob) run(s *shop, file string, renamed map[string]string) (refusals string) {
	s.t.Helper()
	state := func() string {
		definitions := s.ask("SHOW DEFINITIONS")
		if j.target() != "contacts" && !strings.Contains(definitions, " "+j.target()) {
			return definitions
		}
		return definitions + s.ask("SELECT * FROM "+j.target()+" ORDER BY "+j.key)
	}
	for range 4 {
		j.statement = fileOfCopy.ReplaceAllLiteralString(j.statement, file)
		before := state()
		_, err := s.copy(s.t.Context(), j.statement)
		if err == nil {
			return refusals
		}
		refusals += err.Error() + "\n"
		if state() != before {
			s.t.Fatalf("%s has failed, and changed the base: %v", j.statement, err)
		}
		if lost := lostColumn.FindStringSubmatch(err.Error()); lost != nil {
			j.replaceColumn(lost[1]+lost[2], renamed)
		} else if known, ok := errors.AsType[*diag.Error](err); ok && known.Question != nil {
			j.statement = s.give(j.statement, known.Question.Answers[0])
		} else {
			j.statement = s.follow(j.statement, err.Error())
		}
	}
	s.t.Fatalf("%s still fails after the advice:\n%s", j.statement, refusals)
	return ""
}

// replaceColumn does what only the user can: it says whether a lost column has a new name.
func (j *scheduledJob) replaceColumn(name string, renamed map[string]string) {
	assignment := ""
	if renamed[name] != "" {
		assignment = ", " + name + " = " + renamed[name]
	}
	j.statement = strings.Replace(j.statement, ", "+name+" = "+name, assignment, 1)
}

// expect compares the target with the last cells that the files had for each row.
func (j *scheduledJob) expect(s *shop, want map[string]map[string]string) {
	s.t.Helper()
	s.is("SELECT count(*) FROM "+j.target(), fmt.Sprint(len(want)))
	for key, cells := range want {
		for field, cell := range cells {
			got := s.ask(fmt.Sprintf("SELECT %s, 'end' FROM %s WHERE %s = '%s'", field, j.target(), j.key, key))
			got = lastZeros.ReplaceAllString(strings.TrimSuffix(got, ",end"), "$1") // a DECIMAL pads
			if got != cell {
				s.t.Errorf("%s of %s is %q, and the file has %q", field, key, got, cell)
			}
		}
	}
}

func TestAdvisedJobStoresLaterFiles(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const header = "key,zip,amount,ok,note "
	const first = header + "k1,10115,20,true, k2,80331,5,true,"
	for _, later := range []struct {
		name    string
		nights  []string
		stopsAt string // what the refusals must say; without it there is none
		renamed map[string]string
	}{
		{name: "leading zero", nights: []string{first + " k3,01067,1,true,"}, stopsAt: "zip would become TEXT"},
		{name: "plus sign", nights: []string{first + " k3,+4930123456,1,true,"}, stopsAt: "zip stays INT"},
		{name: "wider number", nights: []string{first + " k3,1,1.75,true,"}, stopsAt: "amount would become DECIMAL"},
		{name: "wider twice", nights: []string{first + " k3,1,1.75,true,", first + " k3,1,007,true,"}, stopsAt: "amount stays DECIMAL"},
		{name: "text in an empty column", nights: []string{first + " k3,1,1,true,hello"}, stopsAt: "new columns"},
		{name: "emptied column", nights: []string{header + "k1,,20,true, k2,,5,true,"}},
		{name: "corrected day", nights: []string{header + "k1,10115,0,false, k2,80331,5,true,"}},
		{name: "added column", nights: []string{"key,zip,amount,ok,city k1,10115,20,true,Rome k2,80331,5,true,Oslo"}, stopsAt: "new columns"},
		{name: "dropped column", nights: []string{"key,zip,amount k1,10115,20 k2,80331,6"}, stopsAt: " ok"},
		{
			name: "renamed column", nights: []string{"key,zip,amount,opt_in k1,10115,20,false k2,80331,5,true"},
			stopsAt: " ok", renamed: map[string]string{"ok": "opt_in"},
		},
		{name: "no rows", nights: []string{header}},
	} {
		for _, job := range scheduledJobs {
			if later.name == "no rows" && job.isJSON { // these jobs would delete all rows, which needs allow_empty
				continue
			}
			t.Run(later.name+"/"+job.name, func(t *testing.T) {
				t.Parallel()
				s := newShop(t, cmp.Or(job.setup, "COUNT"))
				want := map[string]map[string]string{}
				var refusals string
				for night, text := range append([]string{first}, later.nights...) {
					rows := tableOf(text)
					refusals = job.run(s, job.write(s, night, rows), later.renamed)
					maps.Copy(want, cellsOf(rows, later.renamed))
					job.expect(s, want)
				}
				if !strings.Contains(refusals, later.stopsAt) || later.stopsAt == "" && refusals != "" {
					t.Errorf("the last night should stop at %q:\n%s", later.stopsAt, refusals)
				}
			})
		}
	}
}

// cellsOf returns a table's cells by row and field. A note without a text is left out, because no field is made for it.
func cellsOf(rows table, renamed map[string]string) map[string]map[string]string {
	cells := map[string]map[string]string{}
	for _, row := range rows[1:] {
		cells[row[0]] = map[string]string{}
		for i, column := range rows[0] {
			if i > 0 && (column != "note" || row[i] != "") {
				cells[row[0]][column] = row[i]
			}
		}
		for field, column := range renamed {
			if cell, has := cells[row[0]][column]; has {
				cells[row[0]][field] = cell
				delete(cells[row[0]], column)
			}
		}
	}
	return cells
}

// printed returns what a COPY says, whether it fails or not, of which a pattern must match some part.
func (s *shop) printed(text, pattern string) string {
	s.t.Helper()
	report, err := s.copy(s.t.Context(), text)
	said := fmt.Sprint(err)
	if err == nil {
		said = report.String()
	}
	found := regexp.MustCompile(pattern).FindStringSubmatch(said)
	if found == nil {
		s.t.Fatalf("%s does not print %s:\n%s", text, pattern, said)
	}
	return found[len(found)-1]
}

// obey runs the statements that a COPY prints.
func (s *shop) obey(text, pattern string) {
	s.t.Helper()
	for statement := range strings.SplitSeq(s.printed(text, pattern), ";") {
		s.ask(statement)
	}
}

func TestAdviceOfPlainLoadsHoldsForLaterFiles(t *testing.T) {
	t.Parallel()
	const orders = "contact,time,no,amount\na,2026-01-05T09:00:07,1,20\nb,2026-01-05T10:00:08,2,5\n"
	const corrected = "contact,time,no,amount\na,2026-01-05T09:00:07,1,0\nb,2026-01-05T10:00:08,2,5\n"
	const stored = "SELECT no, amount FROM buy ORDER BY 1, 2"
	for name, story := range map[string]func(s *shop){
		"type that a segment holds": func(s *shop) {
			s.file("1.csv", "id,n\na,1\n")
			s.says("COPY contacts FROM '@/1.csv'")
			s.ask("CREATE SEGMENT named AS concat('no ', id) = 'no a' AND n = 1")
			s.file("2.csv", "id,n\nb,1.5\n")
			s.obey("COPY contacts FROM '@/2.csv'", `(ALTER .*) would take it`)
			s.says("COPY contacts FROM '@/2.csv'")
			s.file("3.csv", "id,n\nc,007\n")
			s.obey("COPY contacts FROM '@/3.csv'", `(ALTER .*) would take it`)
			s.says("COPY contacts FROM '@/3.csv'")
			s.is("SELECT n FROM contacts ORDER BY id", "1.00\n1.50\n007")
		},
		"declared type": func(s *shop) {
			s.ask("CREATE ATTRIBUTE n INT")
			s.file("1.csv", "id,n\na,1.5\n")
			s.obey("COPY contacts FROM '@/1.csv'", `(ALTER .*) would take it`)
			s.says("COPY contacts FROM '@/1.csv'")
			s.file("2.csv", "id,n\nb,007\n")
			s.says("COPY contacts FROM '@/2.csv' " + s.printed("COPY contacts FROM '@/2.csv'", `WITH \(zeros[^)]*\)`))
			s.is("SELECT n FROM contacts ORDER BY id", "1.50\n7.00") // the user has chosen numbers
		},
		"computed column": func(s *shop) {
			const load = "COPY contacts FROM '@/f.csv' (id = id, total = price * 2) ON ERROR SKIP"
			s.file("f.csv", "id,price\na,1.25\nb,free\n")
			s.obey(load, `write (CREATE .*) first`)
			s.says(load)
			s.file("f.csv", "id,price\nc,100000.75\n")
			s.says(load)
			s.is("SELECT total FROM contacts ORDER BY id", "2.50\n200001.50")
		},
		"computed column of a look-up": func(s *shop) {
			const load = "COPY product FROM '@/f.csv' (*, total = price * 2) WITH (lookup_key = sku) ON ERROR SKIP"
			s.file("f.csv", "sku,price\na,1.25\nb,free\n")
			s.ask(strings.Replace(s.printed(load, `write (CREATE .*) first`), ", …", "", 1))
			s.says(load)
			s.file("f.csv", "sku,price,zip\nc,3,01067\n")
			s.says(load)
			s.is("SELECT total, zip FROM product ORDER BY sku", "2.50,\n6.00,01067")
		},
		"order of day and month": func(s *shop) {
			s.file("f.csv", "id,born\na,01/02/2001\n")
			load := "COPY contacts FROM '@/f.csv' " + s.printed("COPY contacts FROM '@/f.csv'", `WITH \(dates[^)]*\)`)
			s.says(load)
			s.file("f.csv", "id,born\nb,25/12/2001\n")
			s.says(load)
			s.is("SELECT born FROM contacts ORDER BY id", "2001-02-01\n2001-12-25")
		},
		"named folder": func(s *shop) {
			s.file("zip=10115/f.csv", "id\na\n")
			s.file("zip=01067/f.csv", "id\nb\n")
			mapping := s.printed("COPY contacts FROM '@/zip=10115/'", `or write (\(.*\))`)
			s.says("COPY contacts FROM '@/zip=10115/' " + mapping)
			s.says("COPY contacts FROM '@/zip=01067/' " + mapping)
			s.is("SELECT zip FROM contacts ORDER BY id", "10115\n01067")
		},
		"ID that repeats": func(s *shop) {
			const secondLine = "a,2026-01-06T09:00:07,1,7\n"
			s.file("f.csv", orders+secondLine)
			s.says("COPY buy FROM '@/f.csv'")
			s.ask("ALTER EVENT buy ID no")
			s.file("f.csv", corrected+secondLine)
			s.obey("COPY buy FROM '@/f.csv' WITH (replace_by_id)", `take it away with (ALTER [^,]*)`)
			s.says("COPY buy FROM '@/f.csv' WITH (replace_since = '2026-01-01')")
			s.is(stored, "1,0\n1,7\n2,5")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story(newShop(t))
		})
	}
}
