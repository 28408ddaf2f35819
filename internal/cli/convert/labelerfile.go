package convert

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The options at the top level of a labeler's file.
const (
	optionFilesMax  = "max-files-changed"
	optionLabelsMax = "changed-files-labels-limit"
)

// filePatternsMax limits the patterns of a labeler's file.
const filePatternsMax = 5000

// labelerFile is a labeler's configuration.
type labelerFile struct {
	labels  []*labelRule
	options map[string]int
}

// labelRule says which pull requests get one label.
type labelRule struct {
	yaml       *node
	matches    condition
	readsFiles bool
	// skipped is set if the action neither adds nor removes the label.
	skipped       bool
	doubts, notes remarks
	// err is the first fault of the label's entry.
	err error
}

// combiner is anyOf or allOf.
type combiner func(...condition) condition

// hasSelector reports whether a value has the format since v5.
func hasSelector(n *node) bool {
	return n != nil && (isSelector(n.key) || slices.ContainsFunc(n.content, hasSelector))
}

func isSelector(key string) bool {
	return key == "changed-files" || key == "head-branch" || key == "base-branch"
}

func readLabelerFile(root *node, globFormat bool) (*labelerFile, error) {
	if !root.isEmpty() && !root.isMapping() {
		return nil, root.errorf("this is neither a workflow nor a labeler's mapping of labels")
	}
	if root.countScalars() > filePatternsMax {
		return nil, root.errorf("too large: at most %d patterns are converted", filePatternsMax)
	}
	file := &labelerFile{options: make(map[string]int)}
	for _, field := range root.fields() {
		isReserved := field.key == optionFilesMax || field.key == optionLabelsMax
		if isReserved && !field.isList() { // in earlier releases, a label may have such a name
			limit, err := strconv.Atoi(strings.TrimSpace(field.text()))
			if err != nil || limit < 0 {
				return nil, field.errorf("%s must be a whole number, and not negative", field.key)
			}
			file.options[field.key] = limit
			continue
		}
		rule := &labelRule{yaml: field}
		if globFormat {
			rule.readGlobs()
		} else {
			rule.readSelectors()
		}
		if rule.err != nil {
			return nil, rule.err
		}
		file.labels = append(file.labels, rule)
	}
	return file, nil
}

// require records a fault for which the action rejects the whole file, unless the value is valid.
func (r *labelRule) require(valid bool, n *node, want string) {
	if !valid && r.err == nil {
		r.err = n.errorf("the label %s needs %s here", quoted(r.yaml.key), want)
	}
}

// expect disables the label's triggers unless a value is valid. The action fails only if it gets to test that value.
func (r *labelRule) expect(valid bool, n *node, want string) {
	if !valid {
		r.doubts.addf("The label %s needs %s in line %d. The action fails whenever it gets that far.", quoted(r.yaml.key), want, n.line)
	}
}

func (r *labelRule) ignoreEntry(entry *node) {
	r.notes.addf("The action ignores the entry in line %d, which lacks the format of its version. So do the triggers.", entry.line)
}

func (r *labelRule) ignore(field *node) {
	r.notes.addf("The action ignores the key %s in line %d. So do the triggers.", quoted(field.key), field.line)
}

// readGlobs reads the format before v5. One entry must hold, and a file must match all patterns of an `any` or `all`.
func (r *labelRule) readGlobs() {
	r.require(r.yaml.isList() || r.yaml.isText(), r.yaml, "a pattern or a list")
	r.matches = anyOf(each(r.yaml.items(), func(entry *node) condition {
		if entry.isScalar() {
			return someFile(r.glob(entry))
		}
		return allOf(each(entry.fields(), r.globGroup)...) // so an entry without `any` and `all` always holds
	})...)
}

func (r *labelRule) globGroup(field *node) condition {
	if field.key != "any" && field.key != "all" {
		r.ignore(field)
		return always
	}
	r.expect(field.isList(), field, "a list of patterns")
	patterns := allOf(each(field.items(), r.glob)...)
	if field.key == "any" {
		return someFile(patterns)
	}
	return everyFile(patterns)
}

const selectorFormat = "the format since v5, a list with changed-files, head-branch or base-branch,"

// readSelectors reads the format since v5. Each `any` and `all` must hold. A selector outside of them joins the
// first `any` before it, or else begins one.
func (r *labelRule) readSelectors() {
	r.require(r.yaml.isList(), r.yaml, selectorFormat)
	for _, entry := range r.yaml.items() {
		r.require(entry.text() == "", entry, selectorFormat)
	}
	var anys, alls [][]*node
	for _, field := range r.fieldsOfEntries(r.yaml) {
		switch {
		case field.key == "any" && field.isList():
			anys = append(anys, r.fieldsOfEntries(field))
		case field.key == "all" && field.isList():
			alls = append(alls, r.fieldsOfEntries(field))
		case !isSelector(field.key):
			r.ignore(field)
		case len(anys) == 0:
			anys = [][]*node{{field}}
		default:
			anys[0] = append(anys[0], field)
		}
	}
	var groups []condition
	for _, selectors := range anys {
		groups = append(groups, r.group(anyOf, selectors))
	}
	for _, selectors := range alls {
		groups = append(groups, r.group(allOf, selectors))
	}
	r.matches = allOf(groups...)
	r.skipped = len(groups) == 0
}

func (r *labelRule) fieldsOfEntries(list *node) (fields []*node) {
	for _, entry := range list.items() {
		if !entry.isMapping() && !entry.isEmpty() {
			r.ignoreEntry(entry)
		}
		fields = append(fields, entry.fields()...)
	}
	return fields
}

// group combines the selectors of an `any` or `all`, and likewise the entries of each. Without selectors, it never holds.
func (r *labelRule) group(combine combiner, selectors []*node) condition {
	var tests []condition
	for _, field := range selectors {
		side, isBranch := strings.CutSuffix(field.key, "-branch")
		switch {
		case !isSelector(field.key), field.isScalar() && field.isEmpty(), field.text() == "false":
			r.ignore(field)
		case isBranch:
			tests = append(tests, combine(each(field.items(), func(n *node) condition { return r.branch(side, n) })...))
		case field.isMapping(), field.isEmpty():
			r.ignore(field)
		default:
			for _, entry := range field.items() {
				r.require(entry.isMapping() || entry.isEmpty(), entry, "a key such as any-glob-to-any-file")
			}
			tests = append(tests, combine(each(r.fieldsOfEntries(field), r.changedFiles)...))
		}
	}
	if len(tests) == 0 {
		return never
	}
	return combine(tests...)
}

func (r *labelRule) changedFiles(field *node) condition {
	r.readsFiles = true
	patterns := each(field.items(), r.glob)
	if field.isEmpty() && !field.isList() {
		patterns = []condition{r.glob(field)}
	}
	switch field.key {
	case "any-glob-to-any-file":
		return someFile(anyOf(patterns...))
	case "all-globs-to-any-file":
		return someFile(allOf(patterns...))
	case "any-glob-to-all-files": // one and the same pattern must match all files
		return anyOf(each(patterns, everyFile)...)
	case "all-globs-to-all-files":
		return everyFile(allOf(patterns...))
	}
	r.require(false, field, "a key such as any-glob-to-any-file")
	return never
}

// glob translates a pattern. One that can't be translated becomes a literal path, for a person to replace.
func (r *labelRule) glob(n *node) condition {
	if !n.isScalar() {
		r.expect(false, n, "a pattern")
		return glob("invalid")
	}
	test, err := translateGlob(n.text())
	if err != nil {
		r.doubts.addf("The pattern %s in line %d is not translated: glob can't express %v.", quoted(n.text()), n.line, err)
		return glob(globSymbol.ReplaceAllString(tracker.Clip(n.text(), 100), `\$0`))
	}
	if test.isNever() {
		r.notes.addf("The pattern %s in line %d matches no path in the action, so it is left out.", quoted(n.text()), n.line)
	}
	return test
}

// onlyRE2 matches syntax that RE2 accepts, and that JavaScript reads differently.
var onlyRE2 = lazyregexp.MustCompile(`\\[aACEpPQz]|\\x\{|\[:|\[\^?\]|\(\?[^:<]`)

// branch translates a regular expression for the head or base branch.
func (r *labelRule) branch(side string, n *node) condition {
	pattern := strings.Join(n.texts(), ",") // as JavaScript reads a nested list
	if n.isNull {
		pattern = "null"
	}
	r.expect(!n.isMapping(), n, "a regular expression")
	if _, err := regexp.Compile(pattern); err != nil || onlyRE2.MatchString(pattern) {
		r.doubts.addf("The regular expression %s in line %d is not translated: RE2 rejects it, or reads it differently.", quoted(pattern), n.line)
		pattern = regexp.QuoteMeta(pattern)
	}
	return matchesRegexp("card.pull_request."+side, pattern)
}
