package server

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

// awkwardColumns are spelt as exports spell them.
var awkwardColumns = []struct {
	name, typ     string
	cells, stored [2]string
}{
	{"qty", "INT", [2]string{" 12", "-7"}, [2]string{"12", "-7"}},
	{"price", "DECIMAL(2)", [2]string{"1.234,50", "(0,05)"}, [2]string{"1234.50", "-0.05"}},
	{"born", "DATE", [2]string{"29.11.1990", "01.02.2001"}, [2]string{"1990-11-29", "2001-02-01"}},
	{"seen", "TIMESTAMP", [2]string{"2025-07-01 12:00", "2025-01-01T00:30:00.250+02:00"}, [2]string{"2025-07-01T10:00:00Z", "2024-12-31T22:30:00.250Z"}},
	{"ok", "BOOL", [2]string{"yes", "no"}, [2]string{"true", "false"}},
	{"zip", "TEXT", [2]string{"01234", "9"}, [2]string{"01234", "9"}},
	{"remark", "TEXT", [2]string{"Zoë said \"a, b\"", "n/a"}, [2]string{"Zoë said \"a, b\"", "n/a"}},
	{"serial", "TEXT", [2]string{"12345678901234567890", "1"}, [2]string{"12345678901234567890", "1"}},
}

type targetKind struct{ name, route, create, keys, key string }

var targetKinds = []targetKind{
	{"contacts", "contacts", "", "id", "id"},
	{"buy", "events/buy", "CREATE EVENT buy (%s)", "contact time", "contact"},
	{"car", "objects/car", "CREATE OBJECT car (%s)", "contact id", "contact"},
	{"product", "lookups/product", "CREATE LOOKUP product (sku INT, %s) KEY sku WITH (inferred)", "sku", "sku"},
}

// waysIn brings the awkward rows into one kind of target of the base shop.
type waysIn struct {
	*testing.T
	targetKind
	address string
	client  *client.Client
	rows    [][]string // with their header
}

func (w *waysIn) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *waysIn) post(route, media, key, body string) string {
	w.Helper()
	request, err := http.NewRequestWithContext(w.Context(), http.MethodPost, "http://"+w.address+"/v1/"+route, strings.NewReader(body))
	w.check(err)
	request.Header.Set("Content-Type", media)
	if key != "" {
		request.SetBasicAuth("muster", key)
	}
	response, err := http.DefaultClient.Do(request)
	w.check(err)
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		w.Fatalf("%s: %s", route, answer)
	}
	return string(answer)
}

func (w *waysIn) ask(text string) string {
	return w.post("query?base=shop&format=csv", "text/plain", "", text)
}

func (w *waysIn) csv() string {
	var text strings.Builder
	w.check(csv.NewWriter(&text).WriteAll(w.rows))
	return text.String()
}

func (w *waysIn) json() string {
	var objects []map[string]string
	for _, row := range w.rows[1:] {
		object := map[string]string{}
		for i, name := range w.rows[0] {
			object[name] = row[i]
		}
		objects = append(objects, object)
	}
	text, _ := json.Marshal(objects)
	return string(text)
}

// query returns a SELECT of the rows as texts.
func (w *waysIn) query() string {
	var selects []string
	for _, row := range w.rows[1:] {
		var cells []string
		for i, name := range w.rows[0] {
			cells = append(cells, fmt.Sprintf("'%s' AS %q", row[i], name))
		}
		selects = append(selects, "SELECT "+strings.Join(cells, ", "))
	}
	return strings.Join(selects, " UNION ALL ")
}

// Update and Done make it a load.Progress.
func (*waysIn) Update(_, _, _ int64) {}
func (*waysIn) Done()                {}

// bothRows is true of the values, and false of their texts.
const bothRows = " WHERE born >= '1980-01-01' AND born < seen AND qty < price"

func (w *waysIn) copy(source, options string) {
	w.Helper()
	stmt, err := parse.Statement("COPY " + w.name + " FROM '" + source + "'" + bothRows + options)
	w.check(err)
	_, err = load.Copy(w.Context(), load.Config{Client: w.client, Base: "shop", Stmt: stmt.(*ast.CopyFrom), Progress: w})
	w.check(err)
}

func (w *waysIn) copyFile(name, content string) {
	file := filepath.Join(w.TempDir(), name)
	w.check(os.WriteFile(file, []byte(content), 0o600))
	w.copy(file, "")
}

func (w *waysIn) postgres() string { return "postgresql://ann@" + w.address + "/shop?sslmode=disable" }

var ways = []struct {
	name   string
	infers bool // in the other formats, a string stays a TEXT unless its name has a type
	send   func(*waysIn)
}{
	{"file", true, func(w *waysIn) { w.copyFile("rows.csv", w.csv()) }},
	{"upload", true, func(w *waysIn) {
		w.post("bases/shop/copy?statement="+url.QueryEscape("COPY "+w.name+" FROM 'rows.csv'"+bothRows), "text/csv", "", w.csv())
	}},
	{"batch", true, func(w *waysIn) { w.post("bases/shop/"+w.route, "text/csv", "", w.csv()) }},
	{"postgres", true, func(w *waysIn) {
		conn, err := pgconn.Connect(w.Context(), w.postgres())
		w.check(err)
		defer conn.Close(w.Context())
		// This way has decimal = '.' and ids = 'exact'.
		rows := strings.NewReplacer("1.234,50", "1,234.50", "0,05", "0.05", "17.0", "17").Replace(w.csv())
		_, err = conn.CopyFrom(w.Context(), strings.NewReader(rows), "COPY "+w.name+" FROM STDIN (FORMAT csv, HEADER)"+bothRows)
		w.check(err)
	}},
	{"json file", false, func(w *waysIn) { w.copyFile("rows.json", w.json()) }},
	{"json batch", false, func(w *waysIn) { w.post("bases/shop/"+w.route, "application/json", "", w.json()) }},
	{"arrow", false, func(w *waysIn) {
		w.copyFile("rows.arrows", w.post("query?base=shop&format=arrow", "text/plain", "", w.query()))
	}},
	{"database", false, func(w *waysIn) {
		w.copy(w.postgres(), " WITH (query = '"+strings.ReplaceAll(w.query(), "'", "''")+"')")
	}},
	{"source", false, func(w *waysIn) {
		key := regexp.MustCompile(`msk_\w+`).FindString(w.ask("CREATE SOURCE hook WEBHOOK INTO " + w.name))
		w.post("sources/hook", "application/json", key, w.json())
	}},
}

func TestEveryWayInStoresTheSameValues(t *testing.T) {
	cfg := Config{HTTP: socket(t)}
	s, err := Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	s.Open()
	defer s.Stop(0, 0)
	w := &waysIn{T: t, address: cfg.HTTP.Addr().String()}
	w.client, err = client.New("http://" + w.address)
	w.check(err)
	for _, way := range ways {
		for _, kind := range targetKinds {
			for _, declared := range []bool{true, false} {
				if kind.name == "product" && way.name == "source" || !declared && !way.infers {
					continue
				}
				t.Run(fmt.Sprintf("%s/%s/declared=%t", way.name, kind.name, declared), func(t *testing.T) {
					w.T, w.targetKind = t, kind
					question, want := w.prepare(declared)
					way.send(w)
					got, err := csv.NewReader(strings.NewReader(w.ask(question))).ReadAll()
					if err != nil || !slices.EqualFunc(got[1:], want, slices.Equal) {
						t.Errorf("got %q, want %q, %v", got[1:], want, err)
					}
				})
			}
		}
	}
}

// prepare makes a new base and the rows, and returns what is to be stored.
func (w *waysIn) prepare(declared bool) (question string, want [][]string) {
	w.ask("DROP BASE IF EXISTS shop")
	w.ask("CREATE BASE shop WITH (timezone = 'Europe/Warsaw', spread = 1)")
	w.rows = make([][]string, 3)
	addColumn := func(name string, cells [2]string) {
		for i, cell := range []string{name, cells[0], cells[1]} {
			w.rows[i] = append(w.rows[i], cell)
		}
	}
	for key := range strings.FieldsSeq(w.keys) {
		if key == "time" {
			addColumn(key, [2]string{"29.11.2025", "30.11.2025"})
		} else {
			addColumn(key, [2]string{"17.0", "18"})
		}
	}
	want = [][]string{{"17"}, {"18"}}
	selected, fields := []string{w.key}, []string{"unused INT"}
	for _, c := range awkwardColumns {
		addColumn(c.name, c.cells)
		selected = append(selected, c.name)
		for i := range want {
			want[i] = append(want[i], c.stored[i])
		}
		if declared {
			fields = append(fields, c.name+" "+c.typ)
		}
	}
	if w.create != "" {
		w.ask(fmt.Sprintf(w.create, strings.Join(fields, ", ")))
	} else {
		for _, field := range fields {
			w.ask("CREATE ATTRIBUTE " + field)
		}
	}
	return "SELECT " + strings.Join(selected, ", ") + " FROM " + w.name + " ORDER BY 1", want
}
