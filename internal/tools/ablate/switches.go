package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// ablateEnv takes a guard out of a program with switches: the number of the guard.
const ablateEnv = "TRIGGERD_ABLATE"

// withSwitches returns the files of the guards, by name, so that one program can run without any of
// them. To build a program for each guard would take minutes. Each function that has a guard gets a
// copy without it, and begins with a switch to that copy.
func withSwitches(root string, guards []*guard) (map[string]string, error) {
	of := make(map[string][]int)
	for n, g := range guards {
		for _, e := range g.edits {
			if !slices.Contains(of[e.file], n) {
				of[e.file] = append(of[e.file], n)
			}
		}
	}
	out := make(map[string]string)
	for name, numbers := range of {
		read, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return nil, err
		}
		file, err := parse(string(read))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		for _, n := range numbers {
			if err := file.add(guards[n], n, name); err != nil {
				return nil, err
			}
		}
		out[name] = file.String()
		out[path.Join(path.Dir(name), "ablated.go")] = fmt.Sprintf("package %s\n\nimport \"os\"\n\nvar ablated = os.Getenv(%q)\n", file.tree.Name, ablateEnv)
	}
	return out, nil
}

// source is a file of Go.
type source struct {
	text    string
	tree    *ast.File
	funcs   []*ast.FuncDecl
	inserts []insert
	copies  strings.Builder
}

type insert struct {
	at   int
	text string
}

func parse(text string) (*source, error) {
	tree, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	s := &source{text: text, tree: tree}
	if err != nil {
		return nil, err
	}
	for _, d := range tree.Decls {
		if f, ok := d.(*ast.FuncDecl); ok {
			s.funcs = append(s.funcs, f)
		}
	}
	return s, nil
}

// part returns the text between two positions. A single file begins at position 1.
func (s *source) part(from, to token.Pos) string { return s.text[from-1 : to-1] }

// add adds the functions that the guard's diff changes, and the switches to them.
func (s *source) add(g *guard, n int, name string) error {
	text, err := g.apply(name, s.text)
	if err != nil {
		return err
	}
	without, err := parse(text)
	if err != nil {
		return fmt.Errorf("%s: %w", g, err)
	}
	changed := 0
	for i, f := range s.funcs {
		if len(without.funcs) != len(s.funcs) {
			break
		}
		c := without.funcs[i]
		if s.part(f.Pos(), f.End()) == without.part(c.Pos(), c.End()) {
			continue
		}
		changed++
		call := fmt.Sprintf("%s_%d", f.Name, n)
		fmt.Fprintf(&s.copies, "\n//line %s:1\n%s%s%s\n", g, without.part(c.Pos(), c.Name.Pos()), call, without.part(c.Name.End(), c.End()))
		if f.Recv != nil {
			call = f.Recv.List[0].Names[0].Name + "." + call
		}
		call += "(" + strings.Join(s.arguments(f), ", ") + ")"
		if f.Type.Results != nil {
			call = "return " + call
		} else {
			call += "; return"
		}
		s.inserts = append(s.inserts, insert{int(f.Body.Lbrace), fmt.Sprintf(" if ablated == \"%d\" { %s }; ", n, call)})
	}
	if changed == 0 {
		return fmt.Errorf("%s: the diff must change the inside of functions", g)
	}
	return nil
}

// arguments returns how a function passes its own parameters on. It names those that have no name.
func (s *source) arguments(f *ast.FuncDecl) (names []string) {
	for _, p := range f.Type.Params.List {
		if p.Names == nil {
			name := ast.NewIdent(fmt.Sprint("_", p.Pos()))
			s.inserts = append(s.inserts, insert{int(p.Pos()) - 1, name.Name + " "})
			p.Names = []*ast.Ident{name}
		}
		for _, name := range p.Names {
			if name.Name == "_" {
				name.Name = fmt.Sprint("_", name.Pos())
				s.inserts = append(s.inserts, insert{int(name.Pos()), name.Name[1:]})
			}
			if _, variadic := p.Type.(*ast.Ellipsis); variadic {
				names = append(names, name.Name+"...")
			} else {
				names = append(names, name.Name)
			}
		}
	}
	return names
}

func (s *source) String() string {
	slices.SortStableFunc(s.inserts, func(a, b insert) int { return cmp.Compare(a.at, b.at) })
	var out strings.Builder
	from := 0
	for _, i := range s.inserts {
		out.WriteString(s.text[from:i.at] + i.text)
		from = i.at
	}
	return out.String() + s.text[from:] + s.copies.String()
}
