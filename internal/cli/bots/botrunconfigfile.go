package bots

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"
	"github.com/danielgtaylor/huma/v2"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/spelling"
	"github.com/triggerd/triggerd/internal/text/yamlinput"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// runnerFile is a file with flags of `bots run`.
type runnerFile struct {
	path     string
	settings map[string]fileSetting
}

// fileSetting has one value, or those of a list, as they would be typed after the flag.
type fileSetting struct {
	line   int
	values []string
}

// findRunnerFile returns the top of the current checkout, and where its clone keeps the runner's file.
func findRunnerFile(ctx context.Context) (top, path string, err error) {
	if top, err = (git.Tree{Dir: "."}).Run(ctx, "rev-parse", "--show-toplevel"); err != nil {
		return "", "", err
	}
	// Checked-out files can imitate a git directory, but none of them can be named .git.
	common, err := git.Tree{Dir: top}.Run(ctx, "--git-dir=.git", "rev-parse", "--git-common-dir")
	if err != nil {
		return "", "", err
	}
	if !filepath.IsAbs(common) {
		common = filepath.Join(top, common)
	}
	return top, filepath.Join(common, "triggerd.yaml"), nil
}

// readCloneFile is readRunnerFile for a path from findRunnerFile.
func readCloneFile(path string) (runnerFile, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return runnerFile{}, err
	}
	if !info.Mode().IsRegular() { // a link could lead to a branch's file
		return runnerFile{}, fmt.Errorf("%s must be a regular file: to use one elsewhere, pass --config", path)
	}
	return readRunnerFile(path)
}

// readRunnerFile reads a file, and checks its keys and the types of their values.
func readRunnerFile(path string) (runnerFile, error) {
	f := runnerFile{path: path, settings: make(map[string]fileSetting)}
	data, err := input.ReadFile(path)
	if err != nil {
		return f, err
	}
	schema, keys := runnerSchema()
	top, faults := yamlinput.Read(data, nil, schema)
	if len(faults) > 0 {
		return f, f.errorAt(faults[0].Line, faults[0].Path, faults[0].Message)
	}
	if top == nil || top.Kind != yaml.MappingNode {
		return f, f.errorAt(1, "", `must have a flag of "bots run" on each line, such as "bot: agent"`)
	}
	var errs []error
	for pair := range slices.Chunk(top.Content, 2) {
		key := pair[0]
		if schema.Properties[key.Value] == nil || key.Kind != yaml.ScalarNode {
			errs = append(errs, f.errorAt(key.Line, key.Value, unknownKey(key.Value, keys)))
		} else if err := f.add(key, pair[1], schema.Properties[key.Value].Type); err != nil {
			errs = append(errs, f.errorAt(key.Line, key.Value, err.Error()))
		}
	}
	return f, errors.Join(errs...)
}

// runnerSchema derives the file's schema and keys from the flags.
func runnerSchema() (_ *huma.Schema, keys []string) {
	properties := make(map[string]*huma.Schema)
	for _, flag := range kong.Must(&botRunCmd{}, kong.NoDefaultHelp()).Model.Flags {
		if flag.Name == "config" {
			continue
		}
		property := &huma.Schema{Type: huma.TypeString}
		switch flag.Target.Kind() {
		case reflect.Bool:
			property.Type = huma.TypeBoolean
		case reflect.Int:
			property.Type = huma.TypeInteger
		case reflect.Slice:
			property = &huma.Schema{Type: huma.TypeArray, Items: property}
		}
		properties[flag.Name] = property
		keys = append(keys, flag.Name)
	}
	return &huma.Schema{Type: huma.TypeObject, Properties: properties}, keys
}

func unknownKey(typed string, keys []string) string {
	typed = strings.ToLower(strings.TrimLeft(typed, "-"))
	closest := slices.MinFunc(keys, func(a, b string) int { return spelling.Distance(typed, a) - spelling.Distance(typed, b) })
	if spelling.Distance(typed, closest) <= max(2, len(typed)/3) {
		return "unknown key: did you mean " + closest + "?"
	}
	return "unknown key: the keys are the names of the flags of `triggerd bots run`"
}

func (f runnerFile) add(key, value *yaml.Node, kind string) error {
	if first, ok := f.settings[key.Value]; ok {
		return fmt.Errorf("is already set on line %d", first.line)
	}
	if other := slices.IndexFunc(workerKeys, f.has); other >= 0 && slices.Contains(workerKeys, key.Value) {
		return fmt.Errorf("can't be used together with %s", workerKeys[other])
	}
	entries := []*yaml.Node{value}
	if kind == huma.TypeArray && value.Kind == yaml.SequenceNode {
		entries = value.Content
	}
	setting := fileSetting{line: key.Line}
	for _, entry := range entries {
		text, err := scalarText(entry, kind)
		if err != nil {
			return err
		}
		setting.values = append(setting.values, text)
	}
	f.settings[key.Value] = setting
	return nil
}

// scalarText returns a value, or an entry of a list, if it has the type that its key needs.
func scalarText(n *yaml.Node, kind string) (string, error) {
	lower := strings.ToLower(n.Value)
	switch {
	case n.Kind == yaml.AliasNode:
		return "", errors.New(yamlinput.AliasMessage)
	case kind == huma.TypeBoolean:
		if lower != "true" && lower != "false" {
			return "", errors.New("must be true or false")
		}
		return lower, nil
	case kind == huma.TypeInteger:
		number, err := strconv.Atoi(n.Value)
		if err != nil {
			return "", errors.New("must be a whole number")
		}
		return strconv.Itoa(number), nil
	case n.Kind == yaml.ScalarNode && n.ShortTag() == "!!str":
		return n.Value, nil
	case kind == huma.TypeArray:
		return "", errors.New("must be a list of strings, such as [a, b]")
	case n.ShortTag() == "!!null":
		return "", errors.New("has no value: add one, or remove the line")
	}
	return "", errors.New("must be one string: quote it if it begins with [")
}

func (f runnerFile) has(key string) bool { return f.settings[key].line > 0 }

// text returns the value of a key; "" if it is not set.
func (f runnerFile) text(key string) string { return strings.Join(f.settings[key].values, ",") }

func (f runnerFile) errorAt(line int, key, message string) error {
	if key != "" {
		message = key + ": " + message
	}
	return fmt.Errorf("%s:%d: %s", f.path, line, message)
}

// locate makes an error about a flag's value name its key and line, if the value is from the file.
func (f runnerFile) locate(err error) error {
	wrong, ok := errors.AsType[*tracker.FieldError](err)
	if !ok {
		return err
	}
	key, isFlag := strings.CutPrefix(wrong.Field, "--")
	if !isFlag || !f.has(key) {
		return err
	}
	wrong.Field = key
	return fmt.Errorf("%s:%d: %w", f.path, f.settings[key].line, err)
}
