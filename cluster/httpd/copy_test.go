package httpd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/change"
)

func (d *frontend) upload(statement, file string, headers ...string) reply {
	return d.send("POST", "/v1/bases/shop/copy?statement="+url.QueryEscape(statement), strings.NewReader(file), headers...)
}

func (r reply) lastLine(t *testing.T) (last copyLine) {
	t.Helper()
	lines := strings.Split(strings.TrimSpace(r.body), "\n")
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &last); err != nil || last.Result == nil {
		t.Fatalf("%d %.500s", r.status, r.body)
	}
	return last
}

type noProgress struct{}

func (noProgress) Update(_, _, _ int64) {}
func (noProgress) Done()                {}

// copyFromPath writes the file that a statement names, and loads it as the shell does.
func (d *frontend) copyFromPath(t *testing.T, statement, file string) error {
	t.Helper()
	parsed, err := parse.Statement(statement)
	if err != nil {
		t.Fatal(err)
	}
	stmt := parsed.(*ast.CopyFrom)
	if err := os.WriteFile(stmt.File.Text, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	c, _ := client.New(d.url)
	_, err = load.Copy(t.Context(), load.Config{Client: c, Base: "shop", Stmt: stmt, Progress: noProgress{}})
	return err
}

// Only the last row shows that the day comes first and that zip is a text; the row before it does not fit.
func TestUploadEqualsCopy(t *testing.T) {
	t.Parallel()
	var file strings.Builder
	file.WriteString("id;joined;zip;age\n")
	for i := range tabular.BatchRows + 10 {
		fmt.Fprintf(&file, "c%d;01/02/2026;10115;%d\n", i, i%90)
	}
	file.WriteString("bad;01/02/2026;1;many\nlast;19/07/2026;01234;7\n")
	const statement, all = "COPY contacts FROM '%s' %s ON ERROR SKIP", "SELECT id, joined, zip, age FROM contacts ORDER BY id"

	uploaded, copied := openFrontend(t), openFrontend(t)
	uploaded.must("shop", "CREATE ATTRIBUTE age INT")
	copied.must("shop", "CREATE ATTRIBUTE age INT")
	dry := uploaded.upload(fmt.Sprintf(statement, "a.csv", "WITH (dry_run)"), file.String()).lastLine(t).Result
	if got := fmt.Sprint(dry.Stored, dry.Rejections, dry.FileColumns); got != `8203 [{8204 age "many" is not a number wrong_type many INT "many" is not a number}] [id joined zip age]` {
		t.Error(got)
	}
	if got := fmt.Sprint(dry.Columns); !strings.Contains(got, "{zip TEXT zip true leading zeros [10115") {
		t.Error(got)
	}
	uploaded.is("COUNT", "0")
	if last := uploaded.upload(fmt.Sprintf(statement, "a.csv", ""), file.String()).lastLine(t); last.Error != nil || last.Result.Created != 8203 || last.Result.Rejected != 1 {
		t.Errorf("%+v %+v", last.Error, last.Result)
	}

	if err := copied.copyFromPath(t, fmt.Sprintf(statement, filepath.Join(t.TempDir(), "a.csv"), ""), file.String()); err != nil {
		t.Fatal(err)
	}
	if got := uploaded.ask("shop", all, "csv").csv(); got != copied.ask("shop", all, "csv").csv() || !strings.HasSuffix(got, "last,2026-07-19,01234,7") {
		t.Errorf("the upload gives %.200s", got)
	}
}

func TestUploadCountsAndListsAllRejectedRows(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE ATTRIBUTE age INT")
	file := "id,age\n" + strings.Repeat(",1\n", tabular.BatchRows) + "c1,many\nc2,few\nc3,3\n"
	for _, options := range []string{"WITH (dry_run)", ""} {
		statement := url.QueryEscape("COPY contacts FROM 'a.csv' " + options + " ON ERROR SKIP")
		answer := d.send("POST", "/v1/bases/shop/copy?rejections=all&statement="+statement, strings.NewReader(file))
		reasons := answer.lastLine(t).Result.Reasons
		if len(reasons) != 2 || reasons[0].Rows != tabular.BatchRows || len(reasons[0].Examples) != 3 {
			t.Fatal(reasons)
		}
		if got := fmt.Sprint(reasons[1]); got != `{column age: … is not a number 2 [{8194 age "many" is not a number wrong_type many INT "many" is not a number} `+
			`{8195 age "few" is not a number wrong_type few INT "few" is not a number}] false false <nil>}` {
			t.Error(got)
		}
		listed := 0
		for text := range strings.Lines(answer.body) {
			var line copyLine
			_ = json.Unmarshal([]byte(text), &line) // such a line would list nothing
			listed += len(line.Rejections)
		}
		if listed != tabular.BatchRows+2 {
			t.Errorf("%d rows are listed", listed)
		}
	}
}

func TestUploadIsSampled(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	sample := func(value, file string) reply {
		return d.send("POST", "/v1/bases/shop/copy?sample="+value+"&statement="+url.QueryEscape("COPY contacts FROM 'a.csv'"), strings.NewReader(file))
	}
	got := sample("true", "id;note\nc1;\n"+strings.Repeat("c2;"+strings.Repeat("ż", 101)+"\n", 2000)).lastLine(t).Result
	if want := "[id note] 1000 [[c1 ] [c2 " + strings.Repeat("ż", 100) + "]]"; fmt.Sprint(got.FileColumns, len(got.Sample), got.Sample[:2]) != want {
		t.Error(got.FileColumns, len(got.Sample), got.Sample[:2])
	}
	if got := sample("true", "id\n"+strings.Repeat("x\n", 9)).lastLine(t).Result; len(got.Sample) != 9 {
		t.Error(got)
	}
	if refused := sample("1", "id\nc1\n"); refused.status != http.StatusBadRequest {
		t.Error(refused.status, refused.body)
	}
	d.is("COUNT", "0")
}

func TestUploadAsksAndCountsOnce(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	const file, statement = "who,time\nc1,01/02/2026\n", "COPY opened FROM 'a.csv' (*, contact = who)"
	if last := d.upload(statement, file).lastLine(t); last.Error == nil || !strings.Contains(last.Error.Question.Render(), "dates = 'DD/MM/YYYY'") || len(last.Result.FileColumns) != 2 {
		t.Errorf("%+v %+v", last.Error, last.Result)
	}
	d.upload(statement+" WITH (dates = 'DD/MM/YYYY')", file).holds(t, `"stored":1`)
	d.upload(statement+" WITH (dates = 'DD/MM/YYYY')", file).holds(t, `"stored":0`, `"compared":{"new":0,"already_in":1}`)
	d.is("SELECT count(*) FROM opened", "1")
}

func TestUploadAndShellKnowEachOthersEvents(t *testing.T) {
	t.Parallel()
	d, path := openFrontend(t), filepath.Join(t.TempDir(), "opens.csv")
	day := func(n int) string {
		return fmt.Sprintf("contact,time,seen\nc1,2026-01-0%dT09:30:00Z,2026-02-01T00:00:00Z\n", n)
	}
	inShell := func(file, ending string) {
		if err := d.copyFromPath(t, "COPY opened FROM '"+path+"' "+ending, file); err != nil {
			t.Error(err)
		}
	}
	const isNew, isIn = `"stored":1`, `"already_in":1`
	inShell(day(1), "")
	d.upload("COPY opened FROM 'opens (1).csv'", day(1)).holds(t, isIn)
	d.upload("COPY opened FROM 'opens.csv'", day(2)).holds(t, isNew)
	inShell(day(2), "")
	d.is("SELECT count(*) FROM opened", "2")
	d.upload("COPY opened FROM 'opens.csv' (contact = contact, time = seen)", day(2)).holds(t, isNew) // other events of the same rows
	inShell(day(2), "AGAIN")
	d.is("SELECT count(*) FROM opened", "4")
	d.must("shop", "DROP EVENT opened")
	d.must("shop", "CREATE EVENT opened")
	d.upload("COPY opened FROM 'anew.csv'", day(2)).holds(t, `"stored":1`)
}

func TestUploadTakesItsNameAsAParameter(t *testing.T) {
	t.Parallel()
	d, path := openFrontend(t), filepath.Join(t.TempDir(), "a.csv")
	if err := os.WriteFile(path, []byte("id\nof_the_server\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	upload := func(statement, name string) reply {
		query := url.Values{"statement": {statement}, paramPrefix + "f": {name}}
		return d.send("POST", "/v1/bases/shop/copy?"+query.Encode(), strings.NewReader("id\nsent\n"))
	}
	upload("COPY contacts FROM $f", path).holds(t, `"stored":1`)
	upload("COPY contacts FROM $f (*, file = $f)", "it's.csv").holds(t, `"stored":1`)
	d.is("SELECT id, file FROM contacts", "sent,it's.csv")
	upload("COPY contacts FROM 'b.csv' ON ERROR SKIP REJECTS TO $f", path).wants(t, http.StatusBadRequest, "INVALID", "REJECTS TO")
	upload("COPY contacts FROM $f", "").wants(t, http.StatusBadRequest, "TYPE_MISMATCH", "the name of a file stands here")
	upload("COPY contacts FROM $other", path).wants(t, http.StatusNotFound, "UNKNOWN_NAME", "no value for the parameter $other")
}

func TestUploadTouchesNoFileOfTheServer(t *testing.T) {
	t.Parallel()
	d, path := openFrontend(t), filepath.Join(t.TempDir(), "a.csv")
	if err := os.WriteFile(path, []byte("id\nof_the_server\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	d.upload("COPY contacts FROM '"+path+"'", "").holds(t, "the file is empty")
	d.upload("COPY contacts FROM 'b.csv' ON ERROR SKIP REJECTS TO '"+path+"'", "id\nc1\n").wants(t, http.StatusBadRequest, "INVALID", "REJECTS TO")
	d.upload("COPY (SELECT id FROM contacts) TO '"+path+"'", "").wants(t, http.StatusBadRequest, "INVALID", "COPY … FROM")
	d.is("COUNT", "0")
}

func TestUploadHasTheRolesOfItsSender(t *testing.T) {
	t.Parallel()
	d, admin := lockedFrontend(t, Config{})
	for _, statement := range []string{
		"CREATE BASE shop", "CREATE ATTRIBUTE email TEXT",
		"CREATE USER reader PASSWORD 'password' ROLES read ON shop", "CREATE USER writer PASSWORD 'password' ROLES ingest ON shop",
	} {
		d.send("POST", "/v1/query?base=shop", strings.NewReader(statement), "Authorization", admin).holds(t, "message")
	}
	const file = "id,email\nc1,a@b.example\n"
	d.upload("COPY contacts FROM 'a.csv'", file, "Authorization", basic("reader:password")).wants(t, http.StatusForbidden, "FORBIDDEN", "lacks ingest")
	d.upload("COPY contacts FROM 'a.csv'", file, "Authorization", basic("writer:password")).holds(t, `"stored":1`)
	if r := d.upload("COPY contacts FROM 'a.csv' (contact BY email = email)", file, "Authorization", basic("writer:password")); !strings.Contains(r.body, "lacks read") {
		t.Errorf("BY without read: %s", r.body)
	}
}

func TestComparisonTellsOnlyWhatTheRolesAllow(t *testing.T) {
	t.Parallel()
	d, admin := lockedFrontend(t, Config{})
	for _, statement := range []string{
		"CREATE BASE shop", "CREATE ATTRIBUTE email TEXT PERSONAL", "UPSERT CONTACT 'c1' SET email = 'a@b.example', n = 1", "TRACK buy FOR 'c1' AT '2026-01-01'",
		"CREATE USER reader PASSWORD 'password' ROLES ingest, read ON shop", "CREATE USER writer PASSWORD 'password' ROLES ingest ON shop",
	} {
		d.send("POST", "/v1/query?base=shop", strings.NewReader(statement), "Authorization", admin).holds(t, "message")
	}
	reader, writer := basic("reader:password"), basic("writer:password")
	const dryRun, withheld = "COPY contacts FROM 'a.csv' WITH (dry_run)", "were not counted"
	d.upload(dryRun, "id,n\nc1,1\n", "Authorization", reader).holds(t, `"unchanged":1`)
	d.upload(dryRun, "id,n\nc1,2\nc1,3\nc2,1\nc2,2\n", "Authorization", reader).holds(t, `"new":1,"updated":3,"changed_records":1`)
	d.upload(dryRun, "id,n\nc1,1\n", "Authorization", writer).holds(t, withheld)
	d.upload(dryRun, "id,email\nc1,a@b.example\n", "Authorization", reader).holds(t, withheld)
	d.upload("COPY buy FROM 'a.csv'", "contact,time\nc1,2026-01-01\n", "Authorization", writer).holds(t, `"already_in":1`)

	compare := func(q diff.Question) reply {
		return d.send("POST", "/v1/bases/shop/loads/compare", bytes.NewReader(q.Encode()), "Authorization", reader)
	}
	compare(diff.Question{Kind: match.AskList, Target: "buy", Span: match.Always}).wants(t, http.StatusForbidden, "FORBIDDEN", "lacks erase")
	compare(diff.Question{Kind: match.AskEvents, Target: "buy", Hashes: true}).wants(t, http.StatusForbidden, "FORBIDDEN", "lacks erase")
	compare(diff.Question{Kind: "all", Target: "buy"}).wants(t, http.StatusBadRequest, "INVALID", "no kind")
	compare(diff.Question{Kind: match.AskEvents, Target: "buy", Blocks: []diff.Block{{Change: []byte("abc")}}}).wants(t, http.StatusBadRequest, "INVALID", "cannot be made")

	var load catalog.Load
	opened := d.send("POST", "/v1/bases/shop/loads", strings.NewReader(`{"key": "k"}`), "Authorization", reader)
	if err := json.Unmarshal([]byte(opened.body), &load); err != nil {
		t.Fatal(err)
	}
	removal := &change.DeleteEvents{Event: 1, Times: []int64{1767225600000}, Hashes: []uint64{0}}
	removal.IDs.AppendString("c1")
	block := func(parameter string) reply {
		path := fmt.Sprintf("/v1/bases/shop/events/buy?load=%d&block=0&schema=1%s", load.Producer, parameter)
		return d.send("POST", path, bytes.NewReader(change.Encode(nil, &change.Change{Parts: []change.Part{removal}})), "Authorization", reader)
	}
	block("").wants(t, http.StatusBadRequest, "INVALID", "removes events only")
	block("&replaces=true").wants(t, http.StatusForbidden, "FORBIDDEN", "lacks erase")
}

func TestUploadAnswersItsChoices(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE ATTRIBUTE age INT")
	for file, want := range map[string]string{
		"id,day\na,01/02/2026\n": "dates DD/MM/YYYY;dates MM/DD/YYYY;",
		"id;sum\na;1,234\n":      "decimal sum=,;decimal sum=.;sets sum=,;",
		"id,age\n 7 ,1\n":        "ids exact;",
		"id,age\na,1\n":          "",
		"id,age\na,n/a\n":        "null n/a;",
		"id,city\na,K\xf6ln\n":   "encoding windows-1252;",
		"x,x\n1,2\n":             "header false;",
	} {
		last := d.upload("COPY contacts FROM 'a.csv' WITH (dry_run) ON ERROR SKIP", file).lastLine(t)
		var got strings.Builder
		for _, choice := range last.Result.Choices {
			fmt.Fprintf(&got, "%s %s;", choice.Name, choice.Value)
		}
		if got.String() != want {
			t.Errorf("%q has the choices %q; want %q", file, last.Result.Choices, want)
		}
	}
}

func TestUploadTellsRejectionsAndNotesAsData(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE ATTRIBUTE age INT")
	d.must("shop", "UPSERT CONTACT 'a' SET email = 'o''x@example.com'")
	d.must("shop", "UPSERT CONTACT 'b' SET email = 'o''x@example.com'")
	d.must("shop", "UPSERT CONTACT 'c' SET email = 'c@example.com'")
	const file = "mail,age,city\no'x@example.com,1,\nc@example.com,n/a,\nd@example.com,1,\n,1,\nc@example.com,2,NULL\nc@example.com,2,Ulm\n"
	result := d.upload("COPY contacts FROM 'a.csv' (*, id BY email = mail) ON ERROR SKIP", file).lastLine(t).Result
	var got strings.Builder
	for _, row := range result.Rejections {
		fmt.Fprintf(&got, "%s %s %s;", row.Code, row.Value, row.Type)
	}
	for _, remark := range result.Remarks {
		fmt.Fprintf(&got, "%s %d;", remark.Code, len(remark.Choices))
	}
	const want = "several_contacts o'x@example.com ;wrong_type n/a INT;no_contact d@example.com ;no_id  ;new_columns 0; 1;"
	if got.String() != want {
		t.Errorf("the answer has %q; want %q", got.String(), want)
	}
}

func TestUploadSumsAProperty(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	const file = "contact,time,no,total,note\na,2026-01-01,1,10.10,x\nb,2026-01-01,1,0.25,y\na,2026-01-01,1,10.10,z\na,2026-01-02,2,,x\n" +
		"a,2026-01-02,2,-3,y\na,2026-01-03,,1,x\na,2026-01-04,,1,x\na,never,3,500,x\n"
	statement := url.QueryEscape("COPY buy FROM 'a.csv' WITH (dry_run) ON ERROR SKIP")
	for asked, want := range map[string]string{"sum=total": "19.45", "sum=total&sum_per=no": "9.35", "sum=no": "7", "sum=note": "", "sum=other": ""} {
		last := d.send("POST", "/v1/bases/shop/copy?statement="+statement+"&"+asked, strings.NewReader(file)).lastLine(t)
		if last.Error != nil || last.Result.Sum != want {
			t.Errorf("%s gives %q, %v; want %q", asked, last.Result.Sum, last.Error, want)
		}
	}
}
