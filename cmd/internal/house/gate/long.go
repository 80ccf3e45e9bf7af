package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
)

// testSet has, for the name of a test, the folders that have such a test.
type testSet map[string][]string

// arguments returns those with which `go test` runs the set.
func (s testSet) arguments() string {
	dirs := slices.Concat(slices.Collect(maps.Values(s))...)
	slices.Sort(dirs)
	slices.Reverse(dirs) // cmd/muster takes longest, and should not begin when the others are done
	names := slices.Sorted(maps.Keys(s))
	return fmt.Sprintf("-run ^(%s)$ %s", strings.Join(names, "|"), strings.Join(slices.Compact(dirs), " "))
}

// findLong returns the tests of some files that -short leaves out or shortens: those that ask testing.Short or twin.NeedSQLite,
// themselves or through helpers of their package.
func findLong(files []string) (testSet, error) {
	return findTests(files, "long", ".Short", ".NeedSQLite")
}

// findTests returns the tests of some files that reach one of some names. kind describes them in an error.
func findTests(files []string, kind string, names ...string) (testSet, error) {
	packages := map[string]callers{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		dir := "./" + path.Dir(name)
		if packages[dir] == nil {
			packages[dir] = callers{}
		}
		packages[dir].add(file)
	}
	found := testSet{}
	for dir, calls := range packages {
		for _, name := range calls.testsThatReach(slices.Clone(names)...) {
			found[name] = append(found[name], dir)
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("none of %d files has a %s test", len(files), kind)
	}
	return found, nil
}

// callers has, for each name that is used in the tests of one package, the functions that use it.
type callers map[string][]string

// add notes the calls of a file's functions. A method, or a function of another package, has a point before its name,
// and is noted once more with what stands before the point.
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
				if owner, ok := n.X.(*ast.Ident); ok {
					qualified := owner.Name + "." + n.Sel.Name
					c[qualified] = append(c[qualified], caller)
				}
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
