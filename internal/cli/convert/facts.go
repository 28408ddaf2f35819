package convert

import (
	"maps"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// facts has the values of a workflow's expressions that are known without running it, by their names in lower case.
type facts map[string]value

const (
	factEvent  = "github.event_name"
	factAction = "github.event.action"
	factFork   = "github.event.repository.fork"
	// factInputs stands for each input of a manual run.
	factInputs = "inputs.*"
)

var (
	placeholder = lazyregexp.MustCompile(`(?s)\$\{\{.*?\}\}`)
	manualInput = lazyregexp.MustCompile(`^(github\.event\.)?inputs\.[\w-]+$`)
	otherForge  = lazyregexp.MustCompile(`^(gitea|forgejo|forge)\.`)
)

func hasExpression(text string) bool { return strings.Contains(text, "${{") }

// unwrap returns an expression without the ${{ }} around it.
func unwrap(text string) string {
	text = strings.TrimSpace(text)
	if inner, wrapped := strings.CutPrefix(text, "${{"); wrapped {
		text = strings.TrimSuffix(inner, "}}")
	}
	return strings.TrimSpace(text)
}

// bare is unwrap in lower case. Workflows ignore case, also in comparisons.
func bare(text string) string { return strings.ToLower(unwrap(text)) }

func repositoryNames(repository, owner, name string) facts {
	return facts{
		"github.repository":                   stringValue(repository),
		"github.event.repository.full_name":   stringValue(repository),
		"github.repository_owner":             stringValue(owner),
		"github.event.repository.owner.login": stringValue(owner),
		"github.event.repository.name":        stringValue(name),
	}
}

// namesOnCard has the expressions with which a comment names its card's repository.
var namesOnCard = repositoryNames("${card.external.repo}", `${card.external.repo.split("/")[0]}`, `${card.external.repo.split("/")[1]}`)

// factsOf returns what holds in all the repositories. It assumes that none is a fork.
func factsOf(repositories ...string) (shared facts) {
	for _, repository := range repositories {
		owner, name, _ := strings.Cut(repository, "/")
		own := repositoryNames(repository, owner, name)
		own[factFork] = boolValue(false)
		if shared == nil {
			shared = own
		}
		maps.DeleteFunc(shared, func(fact string, v value) bool { return own[fact] != v })
	}
	return shared
}

// during adds what holds while a workflow runs for one of its events. Such a run has no inputs.
func (f facts) during(workflow *node, eventName string) facts {
	with := maps.Clone(f)
	with[factEvent] = stringValue(eventName)
	if event(workflow, eventName) != nil {
		with[factInputs] = null
	}
	return with
}

// withEnv adds the variables of mappings. Later ones take precedence.
func (f facts) withEnv(levels ...*node) facts {
	with := maps.Clone(f)
	for _, env := range levels {
		if env.isScalar() && !env.isEmpty() { // an expression, which may set any variable
			with = maps.Clone(f)
		}
		for _, field := range env.fields() {
			with["env."+strings.ToLower(field.key)] = stringValue(f.substitute(field.text()))
		}
	}
	return with
}

func (f facts) lookUp(name string) value {
	name = otherForge.ReplaceAllString(name, "github.")
	if manualInput.MatchString(name) {
		name = factInputs
	}
	return f[name]
}

// substitute replaces each ${{ … }} whose value is known, while the result stays small.
func (f facts) substitute(text string) string {
	bytesLeft := 8 << 10
	return placeholder.ReplaceAllStringFunc(text, func(expression string) string {
		v := f.lookUp(bare(expression)) // a variable may stand for another expression
		if !v.isKnown() {
			v = f.evaluate(scan(expression))
		}
		bytesLeft -= len(v.text)
		if !v.isKnown() || bytesLeft < 0 {
			return expression
		}
		return v.text
	})
}

var escapedPlaceholder = lazyregexp.MustCompile(`\$\$\{\{[\s\w.]*\}\}`)

// template returns the text of a trigger's action that yields a plain text. Only the names of the repository, which
// remain if several repositories share the trigger, become expressions.
func template(text string) string {
	return escapedPlaceholder.ReplaceAllStringFunc(strings.ReplaceAll(text, "${", "$${"), func(escaped string) string {
		if name := namesOnCard.lookUp(bare(escaped[1:])); name.isKnown() {
			return name.text
		}
		return escaped
	})
}
