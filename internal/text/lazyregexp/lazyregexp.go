// Package lazyregexp compiles the regular expressions of package variables on first use, so that a
// command does not pay at its start for the expressions of all other commands.
package lazyregexp

import (
	"errors"
	"regexp"
	"sync"
)

// Regexp has the methods of regexp.Regexp that triggerd uses. It is safe for concurrent use.
type Regexp struct {
	expr string
	once sync.Once
	re   *regexp.Regexp
	err  error
}

// declared has every expression of the program, for CompileAll.
var declared struct {
	sync.Mutex
	all []*Regexp
}

// MustCompile declares an expression for a package variable. If the expression is invalid, its first
// use panics. The result is never freed, so use package regexp for an expression that is built at run time.
func MustCompile(expr string) *Regexp {
	r := &Regexp{expr: expr}
	declared.Lock()
	defer declared.Unlock()
	declared.all = append(declared.all, r)
	return r
}

// CompileAll compiles every declared expression, and returns the errors of the invalid ones.
// A test of the program calls it, so that no user meets such an expression.
func CompileAll() error {
	declared.Lock()
	defer declared.Unlock()
	var errs []error
	for _, r := range declared.all {
		errs = append(errs, r.compile())
	}
	return errors.Join(errs...)
}

func (r *Regexp) compile() error {
	r.once.Do(func() { r.re, r.err = regexp.Compile(r.expr) })
	return r.err
}

func (r *Regexp) compiled() *regexp.Regexp {
	if err := r.compile(); err != nil {
		panic(err)
	}
	return r.re
}

// String returns the expression without compiling it.
func (r *Regexp) String() string { return r.expr }

// Find calls [regexp.Regexp.Find].
func (r *Regexp) Find(b []byte) []byte {
	return r.compiled().Find(b)
}

// FindAllString calls [regexp.Regexp.FindAllString].
func (r *Regexp) FindAllString(s string, n int) []string {
	return r.compiled().FindAllString(s, n)
}

// FindAllStringIndex calls [regexp.Regexp.FindAllStringIndex].
func (r *Regexp) FindAllStringIndex(s string, n int) [][]int {
	return r.compiled().FindAllStringIndex(s, n)
}

// FindAllStringSubmatch calls [regexp.Regexp.FindAllStringSubmatch].
func (r *Regexp) FindAllStringSubmatch(s string, n int) [][]string {
	return r.compiled().FindAllStringSubmatch(s, n)
}

// FindAllStringSubmatchIndex calls [regexp.Regexp.FindAllStringSubmatchIndex].
func (r *Regexp) FindAllStringSubmatchIndex(s string, n int) [][]int {
	return r.compiled().FindAllStringSubmatchIndex(s, n)
}

// FindAllSubmatch calls [regexp.Regexp.FindAllSubmatch].
func (r *Regexp) FindAllSubmatch(b []byte, n int) [][][]byte {
	return r.compiled().FindAllSubmatch(b, n)
}

// FindString calls [regexp.Regexp.FindString].
func (r *Regexp) FindString(s string) string {
	return r.compiled().FindString(s)
}

// FindStringSubmatch calls [regexp.Regexp.FindStringSubmatch].
func (r *Regexp) FindStringSubmatch(s string) []string {
	return r.compiled().FindStringSubmatch(s)
}

// FindSubmatch calls [regexp.Regexp.FindSubmatch].
func (r *Regexp) FindSubmatch(b []byte) [][]byte {
	return r.compiled().FindSubmatch(b)
}

// Match calls [regexp.Regexp.Match].
func (r *Regexp) Match(b []byte) bool {
	return r.compiled().Match(b)
}

// MatchString calls [regexp.Regexp.MatchString].
func (r *Regexp) MatchString(s string) bool {
	return r.compiled().MatchString(s)
}

// NumSubexp calls [regexp.Regexp.NumSubexp].
func (r *Regexp) NumSubexp() int {
	return r.compiled().NumSubexp()
}

// ReplaceAll calls [regexp.Regexp.ReplaceAll].
func (r *Regexp) ReplaceAll(src, repl []byte) []byte {
	return r.compiled().ReplaceAll(src, repl)
}

// ReplaceAllFunc calls [regexp.Regexp.ReplaceAllFunc].
func (r *Regexp) ReplaceAllFunc(src []byte, repl func([]byte) []byte) []byte {
	return r.compiled().ReplaceAllFunc(src, repl)
}

// ReplaceAllLiteralString calls [regexp.Regexp.ReplaceAllLiteralString].
func (r *Regexp) ReplaceAllLiteralString(src, repl string) string {
	return r.compiled().ReplaceAllLiteralString(src, repl)
}

// ReplaceAllString calls [regexp.Regexp.ReplaceAllString].
func (r *Regexp) ReplaceAllString(src, repl string) string {
	return r.compiled().ReplaceAllString(src, repl)
}

// ReplaceAllStringFunc calls [regexp.Regexp.ReplaceAllStringFunc].
func (r *Regexp) ReplaceAllStringFunc(src string, repl func(string) string) string {
	return r.compiled().ReplaceAllStringFunc(src, repl)
}

// Split calls [regexp.Regexp.Split].
func (r *Regexp) Split(s string, n int) []string {
	return r.compiled().Split(s, n)
}
