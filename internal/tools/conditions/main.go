// Command conditions rejects && and || that are mixed without parentheses, in the lines of Go that were added
// after a commit. Run it at the top of the repository:
//
//	conditions COMMIT
package main

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: conditions COMMIT")
		os.Exit(2)
	}
	if err := check(context.Background(), ".", os.Args[1], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "conditions:", err)
		os.Exit(1)
	}
}

// check prints each new line that mixes the operators, and returns an error if there is one.
func check(ctx context.Context, dir, base string, out io.Writer) error {
	added, err := addedLines(ctx, dir, base)
	if err != nil {
		return err
	}
	found := false
	for _, name := range slices.Sorted(maps.Keys(added)) {
		lines, err := mixedLines(filepath.Join(dir, name), added[name])
		if err != nil {
			return err
		}
		for _, line := range lines {
			fmt.Fprintf(out, "%s:%d: && and || are mixed without parentheses\n", name, line)
			found = true
		}
	}
	if found {
		return fmt.Errorf("lines added after %s mix && and ||: name a part of each condition, or add parentheses", base)
	}
	return nil
}

// mixedLines returns those of the added lines of a file in which a bare && is an operand of ||.
func mixedLines(path string, added lineSet) ([]int, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	mixed := make(lineSet)
	for node := range ast.Preorder(file) {
		or := operation(node, token.LOR)
		if or == nil {
			continue
		}
		for _, operand := range []ast.Expr{or.X, or.Y} {
			for _, pos := range joints(or, operand) {
				if line := positions.PositionFor(pos, false).Line; added[line] {
					mixed[line] = true
					break
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(mixed)), nil
}

// joints returns the places at which an edit makes the mix of or and its operand a new one: their operators,
// and the starts of the operand's terms. The inside of a term, such as a function's body, does not count.
// It returns nothing unless the operand is a bare &&.
func joints(or *ast.BinaryExpr, operand ast.Expr) (places []token.Pos) {
	for and := operation(operand, token.LAND); and != nil; and = operation(and.X, token.LAND) {
		places = append(places, and.OpPos, or.OpPos, and.X.Pos(), and.Y.Pos())
	}
	return places
}

// operation returns the node if it applies the binary operator, or else nil.
func operation(node ast.Node, operator token.Token) *ast.BinaryExpr {
	if expr, ok := node.(*ast.BinaryExpr); ok && expr.Op == operator {
		return expr
	}
	return nil
}
