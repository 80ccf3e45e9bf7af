package diff

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// parsePackage returns the files guess*.go and the others, without tests.
func parsePackage(t *testing.T) (guesses, others []*ast.File) {
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		switch {
		case err != nil:
			t.Fatal(err)
		case strings.HasSuffix(path, "_test.go"):
		case strings.HasPrefix(path, "guess"):
			guesses = append(guesses, file)
		default:
			others = append(others, file)
		}
	}
	return guesses, others
}

func inspect(files []*ast.File, visit func(ast.Node) bool) {
	for _, file := range files {
		ast.Inspect(file, visit)
	}
}

// entriesOf returns the names that some files declare. It leaves out the methods of their own types, which nobody reaches without the type.
func entriesOf(files []*ast.File) (names []string) {
	var functions []*ast.FuncDecl
	inspect(files, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			functions = append(functions, n)
			return false
		case *ast.TypeSpec:
			names = append(names, n.Name.Name)
		case *ast.ValueSpec:
			for _, name := range n.Names {
				names = append(names, name.Name)
			}
		}
		return true
	})
	for _, f := range functions {
		if f.Recv == nil || len(mentions(f.Recv, names)) == 0 {
			names = append(names, f.Name.Name)
		}
	}
	return names
}

func mentions(root ast.Node, names []string) (found []string) {
	for n := range ast.Preorder(root) {
		if ident, ok := n.(*ast.Ident); ok && slices.Contains(names, ident.Name) {
			found = append(found, ident.Name)
		}
	}
	return found
}

func TestGuessesHaveOneEntry(t *testing.T) {
	guesses, others := parsePackage(t)
	entries := entriesOf(guesses)
	var used []string
	for _, file := range others {
		used = append(used, mentions(file, entries)...)
	}
	if !slices.Equal(used, []string{"guesser"}) {
		t.Errorf("other files use %v of guess*.go; only interpreterOf may, and only guesser", used)
	}
}

func TestGuessesAreFrozen(t *testing.T) {
	const frozenConditions = 425
	guesses, _ := parsePackage(t)
	conditions := 0
	inspect(guesses, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.IfStmt, *ast.CaseClause:
			conditions++
		case *ast.BinaryExpr:
			if n.Op == token.LAND || n.Op == token.LOR {
				conditions++
			}
		}
		return true
	})
	if conditions > frozenConditions {
		t.Errorf("the guesses have %d conditions, and had %d; add a declaration instead of a rule", conditions, frozenConditions)
	}
}

func TestStrictLoadReachesNoGuess(t *testing.T) {
	if _, ok := interpreterOf(&events{Config: Config{Strict: true}}).(declarations); !ok {
		t.Error("a strict load has another interpreter than its declarations")
	}
}
