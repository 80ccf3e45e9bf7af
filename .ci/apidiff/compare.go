package main

import (
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

// comparison filters what apidiff reports. To apidiff, a type that has moved to another package is another type. Here it is
// the same one, and its fields and methods are compared in turn.
type comparison struct {
	before, after *tree
	moved         map[[2]*types.Named]bool // compared already
	breaks        []string
}

func breaksBetween(before, after *tree) []string {
	c := &comparison{before: before, after: after, moved: map[[2]*types.Named]bool{}}
	for path := range before.public {
		if after.packages[path] == nil {
			c.breaks = append(c.breaks, path+": removed")
			continue
		}
		c.packages(before.packages[path], after.packages[path])
	}
	slices.Sort(c.breaks)
	return slices.Compact(c.breaks)
}

var (
	changedType = regexp.MustCompile(`: changed from (.*) to (.*)$`)
	typeName    = regexp.MustCompile(`\w[\w./-]*`)
)

func (c *comparison) packages(before, after *types.Package) {
	for _, change := range apidiff.Changes(before, after).Changes {
		if change.Compatible || strings.Contains(change.Message, `: value changed from "`) { // a text for people may be reworded
			continue
		}
		if m := changedType.FindStringSubmatch(change.Message); m == nil || !c.onlyMoved(before, after, m[1], m[2]) {
			c.breaks = append(c.breaks, strings.ReplaceAll(before.Path()+": "+change.Message, module+"/", ""))
		}
	}
}

// onlyMoved says whether two types, as apidiff prints them for a package, differ only in where their parts are declared.
func (c *comparison) onlyMoved(before, after *types.Package, was, is string) bool {
	if typeName.ReplaceAllString(was, "T") != typeName.ReplaceAllString(is, "T") {
		return false
	}
	now := typeName.FindAllString(is, -1)
	for i, name := range typeName.FindAllString(was, -1) {
		from, to := c.before.named(before, name), c.after.named(after, now[i])
		if from == nil || to == nil || !strings.HasPrefix(from.Obj().Pkg().Path(), module) {
			if name != now[i] && (from == nil || from != to) {
				return false
			}
		} else if !c.sameType(from, to) {
			return false
		}
	}
	return true
}

// sameType says whether a type goes on as another. If programs could import it, its old name must still stand for it.
func (c *comparison) sameType(from, to *types.Named) bool {
	path, name := from.Obj().Pkg().Path(), from.Obj().Name()
	if c.before.public[path] && from.Obj().Exported() {
		if c.after.named(nil, path+"."+name) != to {
			return false
		}
	} else if name != to.Obj().Name() && c.after.named(nil, path+"."+name) != to {
		return false
	}
	if pair := [2]*types.Named{from, to}; path != to.Obj().Pkg().Path() && !c.moved[pair] {
		c.moved[pair] = true
		c.packages(alone(from, path, name), alone(to, path, name))
	}
	return true
}

// named returns the type that a name stands for, or nil. A name without a path is one of the package here.
func (t *tree) named(here *types.Package, name string) *types.Named {
	if dot := strings.LastIndexByte(name, '.'); dot >= 0 {
		here, name = t.packages[name[:dot]], name[dot+1:]
	}
	if here == nil {
		return nil
	}
	declared, ok := here.Scope().Lookup(name).(*types.TypeName)
	if !ok {
		return nil
	}
	named, _ := types.Unalias(declared.Type()).(*types.Named)
	return named
}

// alone returns a package that has only a copy of a type with its methods, so that apidiff compares it wherever it was declared.
func alone(t *types.Named, path, name string) *types.Package {
	p := types.NewPackage(path, "moved")
	declared := types.NewTypeName(0, p, name, nil)
	copied := types.NewNamed(declared, t.Underlying(), nil)
	for m := range t.Methods() {
		var receiver types.Type = copied
		s := m.Signature()
		if _, byPointer := s.Recv().Type().(*types.Pointer); byPointer {
			receiver = types.NewPointer(copied)
		}
		copied.AddMethod(types.NewFunc(0, p, m.Name(), types.NewSignatureType(types.NewVar(0, p, "", receiver), nil, nil, s.Params(), s.Results(), s.Variadic())))
	}
	p.Scope().Insert(declared)
	return p
}
