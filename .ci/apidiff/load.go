package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// tree is the declarations of the module at one commit.
type tree struct {
	packages map[string]*types.Package // by import path, with all that they import
	public   map[string]bool
}

// byFolder has the packages that were checked already, so that two trees share their libraries.
type byFolder map[string]*types.Package

// listed is what go list says of a package.
type listed struct {
	ImportPath, Name, Dir string
	GoFiles               []string
	ImportMap             map[string]string
	DepOnly               bool
}

var positions = token.NewFileSet()

func load(root string, patterns []string, checked byFolder) (*tree, error) {
	// With -e, a package that one of the trees lacks is listed without files.
	out, err := output(root, append([]string{"go", "list", "-e", "-deps", "-json=ImportPath,Name,Dir,GoFiles,ImportMap,DepOnly"}, patterns...)...)
	if err != nil {
		return nil, err
	}
	t := &tree{map[string]*types.Package{"unsafe": types.Unsafe}, map[string]bool{}}
	for in := json.NewDecoder(bytes.NewReader(out)); in.More(); { // each comes after its imports
		var p listed
		if err := in.Decode(&p); err != nil {
			return nil, err
		}
		if len(p.GoFiles) == 0 || p.Name == "main" || p.ImportPath == "unsafe" {
			continue
		}
		if checked[p.Dir] == nil {
			if checked[p.Dir], err = t.check(&p); err != nil {
				return nil, err
			}
		}
		t.packages[p.ImportPath] = checked[p.Dir]
		if !p.DepOnly && !strings.Contains(p.ImportPath+"/", "/internal/") {
			t.public[p.ImportPath] = true
		}
	}
	if len(t.public) == 0 {
		return nil, fmt.Errorf("%s has none of the packages", root)
	}
	return t, nil
}

type importer func(path string) (*types.Package, error)

func (f importer) Import(path string) (*types.Package, error) { return f(path) }

func (t *tree) check(p *listed) (*types.Package, error) {
	var files []*ast.File
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	config := types.Config{IgnoreFuncBodies: true, Importer: importer(func(path string) (*types.Package, error) {
		if mapped, ok := p.ImportMap[path]; ok {
			path = mapped
		}
		if t.packages[path] == nil {
			return nil, fmt.Errorf("its sources are missing; try go mod download")
		}
		return t.packages[path], nil
	})}
	return config.Check(p.ImportPath, positions, files, nil)
}

func output(dir string, command ...string) ([]byte, error) {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0") // so that every declaration is in plain Go
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", command[0], command[1], err)
	}
	return out, nil
}
