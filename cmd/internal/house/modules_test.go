//go:build !quick

package house

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// TestOtherModules holds that each module beside Muster's own has a go.mod that suffices, and that its programs and tests are well
// typed. It reads only the declarations of their libraries: compiling ADBC's driver would take minutes.
func TestOtherModules(t *testing.T) {
	if os.Getenv("MUSTER_MODULES") == "" {
		t.Skip("SKIPPED: make modules fetches their libraries")
	}
	root := filepath.Join("..", "..", "..")
	files := strings.Fields(string(output(t, root, "git", "ls-files", "*/go.mod")))
	if len(files) == 0 {
		t.Fatal("no other module was found")
	}
	for _, file := range files {
		t.Run(path.Dir(file), func(t *testing.T) {
			listed := output(t, filepath.Join(root, path.Dir(file)), "go", "list", "-deps", "-test", "-json", "./...")
			checked := map[string]*types.Package{"unsafe": types.Unsafe}
			for in := json.NewDecoder(bytes.NewReader(listed)); in.More(); { // each comes after its imports
				var p listedPackage
				if err := in.Decode(&p); err != nil {
					t.Fatal(err)
				}
				if checked[p.ImportPath] == nil && !strings.HasSuffix(p.ImportPath, ".test") {
					checked[p.ImportPath] = p.check(t, checked)
				}
			}
		})
	}
}

func output(t *testing.T, dir string, command ...string) []byte {
	t.Helper()
	var said bytes.Buffer
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Stderr = dir, &said
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(command, " "), err, &said)
	}
	return out
}

// listedPackage is what go list says of a package.
type listedPackage struct {
	ImportPath, Dir   string
	GoFiles, CgoFiles []string
	ImportMap         map[string]string
	Module            struct{ Main bool }
}

type importer func(path string) (*types.Package, error)

func (f importer) Import(path string) (*types.Package, error) { return f(path) }

// check returns the types of a package. It reports the errors of those in the module itself.
func (p *listedPackage) check(t *testing.T, checked map[string]*types.Package) *types.Package {
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range append(p.GoFiles, p.CgoFiles...) {
		f, err := parser.ParseFile(positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	config := types.Config{
		IgnoreFuncBodies: !p.Module.Main, FakeImportC: true,
		Importer: importer(func(path string) (*types.Package, error) {
			if mapped, ok := p.ImportMap[path]; ok {
				path = mapped
			}
			return checked[path], nil
		}),
		Error: func(err error) {
			if p.Module.Main {
				t.Error(err)
			}
		},
	}
	checkedPackage, _ := config.Check(p.ImportPath, positions, files, nil) // Error has had the errors
	return checkedPackage
}
