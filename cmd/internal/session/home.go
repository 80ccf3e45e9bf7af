package session

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/musterdb/muster/cluster/intake/load"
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

// withFiles returns a statement with the paths of its files in the place of parameters and of ~/.
func (s *Session) withFiles(text string, stmt ast.Stmt) (ast.Stmt, error) {
	if len(ast.FileNames(stmt)) == 0 {
		return stmt, nil
	}
	params, err := s.typedParams(stmt)
	if err != nil {
		return nil, err
	}
	stmt, _, err = load.WithFileNames(stmt, params)
	if err != nil {
		return nil, placed(err, text)
	}
	for _, name := range ast.FileNames(stmt) {
		name.Text = AtHome(name.Text)
	}
	return stmt, nil
}
