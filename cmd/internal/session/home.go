package session

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// AtHome returns the path of a file, where ~/ in front stands for the user's home folder as in a shell, unless there is a
// folder called ~.
func AtHome(path string) string {
	rest, ok := strings.CutPrefix(path, "~/")
	if !ok {
		return path
	}
	home, err := os.UserHomeDir()
	if _, own := os.Stat("~"); own == nil || err != nil {
		return path
	}
	return filepath.Join(home, rest)
}

// findFiles does so with the files that a statement names.
func findFiles(stmt ast.Stmt) {
	var names []*ast.Literal
	switch s := stmt.(type) {
	case *ast.CopyFrom:
		names = append(s.Files(), s.RejectsTo)
	case *ast.CopyTo:
		names = []*ast.Literal{s.File}
	case *ast.CreateSegment:
		names = []*ast.Literal{s.File, s.RejectsTo}
	case *ast.Subscription:
		names = []*ast.Literal{s.File, s.RejectsTo}
	case *ast.CreateList:
		names = []*ast.Literal{s.File, s.RejectsTo}
	}
	for _, n := range names {
		if n != nil {
			n.Text = AtHome(n.Text)
		}
	}
}
