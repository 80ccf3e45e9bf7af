// Command longtests prints the arguments with which `go test` runs what `make test` leaves out or shortens: the tests that
// ask testing.Short or twin.NeedSQLite, themselves or through helpers of their package. It is given the test files.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

// callers has, for each name that is used in the tests of one package, the functions that use it.
type callers map[string][]string

func main() {
	packages := map[string]callers{}
	for _, name := range os.Args[1:] {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			log.Fatal(err)
		}
		dir := "./" + path.Dir(name)
		if packages[dir] == nil {
			packages[dir] = callers{}
		}
		packages[dir].add(file)
	}
	var tests, dirs []string
	for _, dir := range slices.Sorted(maps.Keys(packages)) {
		if long := packages[dir].testsThatReach(".Short", ".NeedSQLite"); len(long) > 0 {
			tests, dirs = append(tests, long...), append(dirs, dir)
		}
	}
	if len(tests) == 0 {
		log.Fatal("no long test was found")
	}
	slices.Sort(tests)
	slices.Reverse(dirs) // cmd/muster takes longest, and should not begin when the others are done
	fmt.Printf("-run ^(%s)$ %s\n", strings.Join(slices.Compact(tests), "|"), strings.Join(dirs, " "))
}

// add notes the calls of a file's functions. A method, or a function of another package, has a point before its name.
func (c callers) add(file *ast.File) {
	for _, decl := range file.Decls {
		fn, ok := decl.(*ast.FuncDecl)
		if !ok {
			continue
		}
		caller := fn.Name.Name
		if fn.Recv != nil {
			caller = "." + caller
		}
		var visit func(ast.Node) bool
		visit = func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.SelectorExpr:
				c["."+n.Sel.Name] = append(c["."+n.Sel.Name], caller)
				ast.Inspect(n.X, visit)
				return false
			case *ast.Ident:
				c[n.Name] = append(c[n.Name], caller)
			}
			return true
		}
		ast.Inspect(fn, visit)
	}
}

func (c callers) testsThatReach(names ...string) (tests []string) {
	for i := 0; i < len(names); i++ {
		for _, caller := range c[names[i]] {
			if !slices.Contains(names, caller) {
				names = append(names, caller)
			}
		}
		if strings.HasPrefix(names[i], "Test") || strings.HasPrefix(names[i], "Fuzz") {
			tests = append(tests, names[i])
		}
	}
	return tests
}
