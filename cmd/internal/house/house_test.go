package house

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/musterdb/muster"

// onlyImporters names who alone may import a library, and why: to swap or patch it, one folder changes.
var onlyImporters = map[string]struct {
	dirs []string
	why  string
}{
	"github.com/RoaringBitmap/roaring":      {[]string{"storage/bitmap"}, "row sets at rest are one package's business"},
	"github.com/alecthomas/participle":      {[]string{"query/parse"}, "the grammar library must not leak into the tree"},
	"github.com/hashicorp/raft":             {[]string{"cluster/replica"}, "its traps are guarded in one place"},
	"github.com/hashicorp/raft-wal":         {[]string{"cluster/replica"}, "its traps are guarded in one place"},
	"github.com/hashicorp/go-hclog":         {[]string{"cluster/replica"}, "raft logs through it; ours goes on to slog"},
	"github.com/alecthomas/kong":            {[]string{"cmd"}, "flags exist in commands only"},
	"github.com/santhosh-tekuri/jsonschema": {[]string{"query/tree", "cluster/httpd"}, "the tests hold the published JSON Schemas with it"},
	"modernc.org/sqlite":                    {[]string{"engine/enginetest/oracle/twin"}, "the second opinion of the tests is asked in one place"},
	"github.com/reeflective/readline":       {[]string{"cmd/internal/shell"}, "the editor of lines is behind an interface"},
	"github.com/minio/minio-go":             {[]string{"cluster/backup"}, "where keys and requests to S3 go is decided in one place"},
	"filippo.io/age":                        {[]string{"cluster/backup"}, "what a store shows and what it hides is decided in one place"},
	"github.com/johannesboyne/gofakes3":     {[]string{"cluster/backup", "cluster/intake/load", "cmd/muster"}, "it is the bucket of the tests of backups and loads"},
	"github.com/twmb/avro":                  {[]string{"cluster/intake/source/avro"}, "cluster/intake/source/avro bounds what a value may allocate"},
	"github.com/twmb/franz-go":              {[]string{"cluster/transport/broker", "cluster/intake/source/kafka", "cluster/flightd", "cluster/clustertest/chaos", "bench/previous"}, "every connection to a broker passes the guard in cluster/transport/broker; the others have it in tests"},
	"github.com/anishathalye/porcupine":     {[]string{"cluster/clustertest/chaos"}, "histories are checked in one place"},
	"github.com/rivo/uniseg":                {[]string{"cmd/internal/render"}, "how wide a text is has one answer"},
	"github.com/pierrec/lz4":                {[]string{"engine/tabular"}, "only the pages of Parquet are unpacked with it"},
	"github.com/xuri/excelize":              {[]string{"engine/tabular/workbook"}, "what a cell of a workbook shows has one answer"},
	"google.golang.org/grpc":                {[]string{"cluster/flightd", "bench/performance", "cmd/muster", "cluster/clustertest/waystest"}, "Flight SQL is the one use of gRPC; the benchmark and the tests of serve are its clients"},
	"github.com/jackc/pgx":                  {[]string{"cluster/server/pgd", "cluster/intake/load/internal/pgsource", "cluster/flightd", "bench/performance", "bench/previous", "cluster/server", "cluster/clustertest/scenario", "cluster/clustertest/waystest"}, "it has the messages of PostgreSQL's protocol; COPY, the scripts, the matrix of roles, the benchmark and the tests of ports are its clients"},
	"google.golang.org/protobuf":            {[]string{"cluster/flightd"}, "the messages of Flight SQL"},
	"github.com/mmcloughlin/avo":            {[]string{"storage/kernel/asm"}, "it writes assembly; nothing that runs needs it"},
	"github.com/google/renameio":            {[]string{"engine/tabular", "cmd"}, "it leaves files of random names after a crash, so the data folder uses cluster/internal/durable"},
	"github.com/coreos/go-systemd":          {[]string{"cmd/muster"}, "only the program talks to its service manager"},
	"github.com/prometheus":                 {[]string{"cluster/httpd", "cluster/api"}, "metrics leave by the HTTP frontend"},
}

// everywhere lists the libraries that any package may use: the customer's memory format and a few that
// are as plain as the standard library.
var everywhere = []string{
	"github.com/apache/arrow/go/v17",
	"github.com/dustin/go-humanize",
	"github.com/google/uuid",
	"github.com/klauspost/compress",
	"github.com/zeebo/xxh3",
	"golang.org/x/",
}

// testsOnly lists the libraries that only tests may use.
var testsOnly = []string{"github.com/anishathalye/porcupine", "modernc.org/sqlite", "github.com/johannesboyne/gofakes3", "pgregory.net/rapid"}

// pureFloors may not read the clock, chance or the host: what they compute must be the same on every
// replica.
var pureFloors = []string{"storage", "engine", "query"}

type file struct {
	dir, path string
	test      bool
	syntax    *ast.File
}

// sources returns every Go file of the module. The tests share the trees, and must not change them.
func sources(t *testing.T) []file {
	t.Helper()
	all, err := parseModule()
	if err != nil {
		t.Fatal(err)
	}
	if len(all) < 20 {
		t.Fatalf("only %d Go files were found: the test does not look at the tree", len(all))
	}
	return all
}

var parseModule = sync.OnceValues(func() ([]file, error) {
	root := filepath.Join("..", "..", "..")
	var all []file
	fset := token.NewFileSet()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := d.Name()
		if d.IsDir() && path != root && (strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_") || name == "testdata" || name == "node_modules" || isModule(path)) {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(name, ".go") {
			return nil
		}
		syntax, err := parser.ParseFile(fset, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		rel, _ := filepath.Rel(root, path)
		all = append(all, file{filepath.ToSlash(filepath.Dir(rel)), filepath.ToSlash(rel), strings.HasSuffix(name, "_test.go"), syntax})
		return nil
	})
	return all, err
})

// isModule says whether a folder is a Go module of its own.
func isModule(dir string) bool {
	m, _ := filepath.Glob(filepath.Join(dir, "go.mod"))
	return len(m) > 0
}

func (f file) imports() []string {
	var paths []string
	for _, spec := range f.syntax.Imports {
		p, _ := strconv.Unquote(spec.Path.Value)
		paths = append(paths, p)
	}
	return paths
}

// under says whether a folder is dir or lies below it.
func under(dir, folder string) bool { return dir == folder || strings.HasPrefix(dir, folder+"/") }

func TestArrowsPointDown(t *testing.T) {
	for _, f := range sources(t) {
		from := floorOf(f.dir)
		if from < 0 {
			t.Errorf("%s: the folder %s is in no layer; add it to layers", f.path, f.dir)
			continue
		}
		for _, path := range f.imports() {
			to, ours := strings.CutPrefix(path, module+"/")
			if !ours || f.test {
				continue
			}
			if floorOf(to) < from {
				t.Errorf("%s imports %s, which is above it in layers_test.go", f.path, to)
			}
			if under(f.dir, "query") && under(to, "storage") && to != "storage/schema" {
				t.Errorf("%s imports %s: query knows of storage only storage/schema", f.path, to)
			}
		}
	}
}

func TestClusterFoldersImportOnlyDown(t *testing.T) {
	rank := func(dir string) int {
		return slices.IndexFunc(clusterFolders, func(folder string) bool { return under(dir, "cluster/"+folder) })
	}
	for _, f := range sources(t) {
		if f.test || !under(f.dir, "cluster") {
			continue
		}
		if rank(f.dir) < 0 {
			t.Errorf("%s is in none of clusterFolders", f.path)
		}
		for _, path := range f.imports() {
			if to := strings.TrimPrefix(path, module+"/"); under(to, "cluster") && rank(to) < rank(f.dir) {
				t.Errorf("%s imports %s, whose folder is above its own in clusterFolders", f.path, to)
			}
		}
	}
}

// TestClientLinksNoServer follows the imports of the Go client: of cluster it may reach only its own packages, the protocol and
// wait, and neither engine nor the binder.
func TestClientLinksNoServer(t *testing.T) {
	all, reached := sources(t), []string{"cluster/client"}
	for i := 0; i < len(reached); i++ {
		for _, f := range all {
			if f.test || f.dir != reached[i] {
				continue
			}
			for _, path := range f.imports() {
				to, ours := strings.CutPrefix(path, module+"/")
				if under(to, "engine") || to == "query/bind" || under(to, "cluster") && !under(to, "cluster/protocol") && !under(to, "cluster/client") && to != "cluster/internal/wait" {
					t.Errorf("%s imports %s, which every program with the client would link", f.path, to)
				} else if ours && !slices.Contains(reached, to) {
					reached = append(reached, to)
				}
			}
		}
	}
}

func TestOneImporterPerLibrary(t *testing.T) {
	for _, f := range sources(t) {
		for _, path := range f.imports() {
			if msg := foreignImport(f, path); msg != "" {
				t.Errorf("%s imports %s: %s", f.path, path, msg)
			}
		}
	}
}

// foreignImport says what is wrong with an import, or nothing.
func foreignImport(f file, path string) string {
	if !strings.Contains(strings.SplitN(path, "/", 2)[0], ".") || under(path, module) {
		return ""
	}
	if !f.test && (strings.HasSuffix(path, "/parquet/pqarrow") || strings.Contains(path, "/arrow/compute")) {
		return "Arrow's compute kernels add 12 MB to the binary and a minute to its build"
	}
	hasPrefix := func(lib string) bool { return strings.HasPrefix(path, lib) }
	if slices.ContainsFunc(everywhere, hasPrefix) || f.test && slices.ContainsFunc(testsOnly, hasPrefix) {
		return ""
	}
	for lib, rule := range onlyImporters {
		if !under(path, lib) {
			continue
		}
		if slices.ContainsFunc(rule.dirs, func(d string) bool { return under(f.dir, d) }) {
			return ""
		}
		return "only " + strings.Join(rule.dirs, ", ") + " may, because " + rule.why
	}
	return "the library is not listed in the house; say in docs/explanation/dependencies.md why it is needed"
}

func TestPureFloorsReadNoClock(t *testing.T) {
	banned := map[string][]string{
		"time": {"Now", "Since", "Until", "LoadLocation", "Local"},
		"os":   {"Getenv", "Hostname"},
	}
	for _, f := range sources(t) {
		pure := slices.ContainsFunc(pureFloors, func(d string) bool { return under(f.dir, d) })
		if !pure || f.test || under(f.dir, "engine/enginetest/oracle") || f.dir == "engine/enginetest/evaltest" || f.dir == "storage/testseed" || f.syntax.Name.Name == "main" {
			continue
		}
		if slices.Contains(f.imports(), "math/rand") || slices.Contains(f.imports(), "math/rand/v2") {
			t.Errorf("%s imports a source of chance", f.path)
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			sel, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			if x, ok := sel.X.(*ast.Ident); ok && slices.Contains(banned[x.Name], sel.Sel.Name) && slices.Contains(f.imports(), x.Name) {
				t.Errorf("%s uses %s.%s: replicas would differ", f.path, x.Name, sel.Sel.Name)
			}
			return true
		})
	}
}

func TestEveryPackageSaysWhatItOwns(t *testing.T) {
	said := map[string]bool{}
	for _, f := range sources(t) {
		if f.test {
			continue
		}
		doc := f.syntax.Doc.Text()
		said[f.dir] = said[f.dir] || strings.HasPrefix(doc, "Package ") || strings.HasPrefix(doc, "Command ") || strings.HasPrefix(doc, "Muster ")
	}
	for dir, ok := range said {
		if !ok {
			t.Errorf("%s has no package comment that says what it owns and what it does not", dir)
		}
	}
}

func TestEveryExportedNameIsDocumented(t *testing.T) {
	for _, f := range sources(t) {
		if f.test || f.syntax.Name.Name == "main" {
			continue
		}
		for _, decl := range f.syntax.Decls {
			for _, name := range undocumented(decl) {
				t.Errorf("%s: %s has no doc comment", f.path, name)
			}
		}
	}
}

// undocumented returns the exported names of a declaration that have no comment of their own or of
// their group.
func undocumented(decl ast.Decl) []string {
	switch d := decl.(type) {
	case *ast.FuncDecl:
		if d.Name.IsExported() && d.Doc == nil && receiverExported(d) {
			return []string{d.Name.Name}
		}
	case *ast.GenDecl:
		var names []string
		for _, spec := range d.Specs {
			names = append(names, undocumentedSpec(d, spec)...)
		}
		return names
	}
	return nil
}

func receiverExported(d *ast.FuncDecl) bool {
	if d.Recv == nil {
		return true
	}
	typ := d.Recv.List[0].Type
	if star, ok := typ.(*ast.StarExpr); ok {
		typ = star.X
	}
	if index, ok := typ.(*ast.IndexExpr); ok {
		typ = index.X
	}
	id, ok := typ.(*ast.Ident)
	return ok && id.IsExported()
}

func undocumentedSpec(d *ast.GenDecl, spec ast.Spec) []string {
	switch s := spec.(type) {
	case *ast.TypeSpec:
		if s.Name.IsExported() && s.Doc == nil && d.Doc == nil {
			return []string{s.Name.Name}
		}
	case *ast.ValueSpec:
		if s.Doc == nil && s.Comment == nil && d.Doc == nil {
			for _, n := range s.Names {
				if n.IsExported() {
					return []string{n.Name}
				}
			}
		}
	}
	return nil
}

// TestDocsNameTestsThatExist holds that a page which says that a test checks a rule names one that there is.
func TestDocsNameTestsThatExist(t *testing.T) {
	tests := map[string]bool{}
	for _, f := range sources(t) {
		for _, decl := range f.syntax.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok && f.test {
				tests[fn.Name.Name] = true
			}
		}
	}
	pages, err := filepath.Glob(filepath.Join("..", "..", "..", "docs", "*", "*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatal("no pages were found: ", err)
	}
	rules, err := filepath.Glob(filepath.Join("..", "..", "..", "engine", "testdata", "rules", "*.seg"))
	if err != nil || len(rules) == 0 {
		t.Fatal("no scripts of rules were found: ", err)
	}
	for _, page := range append(pages, rules...) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range namedTest.FindAllStringSubmatch(string(text), -1) {
			if !tests[name[1]] {
				t.Errorf("%s names %s, which is not there", page, name[1])
			}
		}
	}
}

var namedTest = regexp.MustCompile("`(Test[A-Za-z0-9]+)`")

// TestWalksNameFunctionsThatExist holds that docs/explanation/architecture.md leads a reader through functions, packages and files
// that exist.
func TestWalksNameFunctionsThatExist(t *testing.T) {
	functions := map[string]bool{}
	for _, f := range sources(t) {
		for _, decl := range f.syntax.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok && !f.test {
				functions[f.dir+" "+receiver(fn)+fn.Name.Name] = true
			}
		}
	}
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "explanation", "architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	steps := step.FindAllStringSubmatch(string(text), -1)
	if len(steps) < 20 {
		t.Errorf("only %d steps were found", len(steps))
	}
	for _, s := range steps {
		if !functions[s[1]+" "+s[2]] {
			t.Errorf("architecture.md walks through %s in %s, which is not there", s[2], s[1])
		}
	}
	for _, path := range namedPath.FindAllStringSubmatch(string(text), -1) {
		if _, err := os.Stat(filepath.Join("..", "..", "..", path[1])); err != nil {
			t.Errorf("architecture.md names %s, which is not there", path[1])
		}
	}
}

// namedPath is a folder or a file in backquotes, from the root of the repository.
var namedPath = regexp.MustCompile("`([a-z]+/[a-z0-9_./]+)`")

// step is a row of a walk: a package and a function of it.
var step = regexp.MustCompile("(?m)^\\| `([a-z/]+)` \\| `([A-Za-z.]+)` \\|")

// receiver returns the type that a method belongs to and a point, or nothing.
func receiver(fn *ast.FuncDecl) string {
	if fn.Recv == nil {
		return ""
	}
	typ := fn.Recv.List[0].Type
	if star, ok := typ.(*ast.StarExpr); ok {
		typ = star.X
	}
	if id, ok := typ.(*ast.Ident); ok {
		return id.Name + "."
	}
	return ""
}

// TestNoPathIsTakenAsAPattern holds that a folder may have any name, such as data[prod].
func TestNoPathIsTakenAsAPattern(t *testing.T) {
	for _, f := range sources(t) {
		if f.test || under(f.dir, "cluster/clustertest") {
			continue
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			if sel, ok := n.(*ast.SelectorExpr); ok && sel.Sel.Name == "Glob" {
				if x, ok := sel.X.(*ast.Ident); ok && x.Name == "filepath" {
					t.Errorf("%s uses filepath.Glob, which takes the folder as a pattern too: use findfiles.In, or fs.Glob on os.DirFS", f.path)
				}
			}
			return true
		})
	}
}

// TestQuestionsAreBoundBySessions holds that nothing between a frontend and the node binds a question without its caller.
func TestQuestionsAreBoundBySessions(t *testing.T) {
	for _, f := range sources(t) {
		if f.test || !under(f.dir, "cluster") || floorOf(f.dir) >= floorOf("cluster/node") || f.path == "cluster/api/authorise.go" {
			continue
		}
		if f.path == "cluster/marketing/consent/select.go" { // a refusal counts whoever asks, and api decides who is told a count
			continue
		}
		if f.dir == "cluster/marketing/systembase" { // it refuses every base that a caller can name
			continue
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			if sel, ok := n.(*ast.SelectorExpr); ok && sel.Sel.Name == "Query" {
				if x, ok := sel.X.(*ast.Ident); ok && x.Name == "bind" {
					t.Errorf("%s uses bind.Query: ask Session.bind of cluster/api, or have it handed down", f.path)
				}
			}
			return true
		})
	}
}
