package convert

import (
	"errors"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Limits of one pattern.
const (
	patternMaxBytes = 1000
	alternativesMax = 64
)

var (
	innerBraces = lazyregexp.MustCompile(`\{[^{}]*,[^{}]*\}`)
	// plainBraces matches alternatives that both matchers read alike, wherever they are.
	plainBraces = lazyregexp.MustCompile(`\{[\w./-]+(,[\w./-]+)+\}`)
	// plainChoice matches the extended pattern that means the same as braces.
	plainChoice = lazyregexp.MustCompile(`@\([\w.-]*\w(\|[\w.-]*\w)+\)`)
	// globToken matches an escaped character, a class, the start of an extended pattern, stars, or one character.
	globToken  = lazyregexp.MustCompile(`(?s)\\[[:punct:] ]|\[[!^]?-?(\w-\w|[\w.|,+@~= ])+-?\]|(\*+|[?+@!])\(|\*+|.`)
	classRange = lazyregexp.MustCompile(`\w-\w`)
	globSymbol = lazyregexp.MustCompile(`[\\*?\[\]{}]`)
)

func glob(pattern string) condition { return term("glob(f, " + exprsource.Quote(pattern) + ")") }

// translateGlob returns the condition on the path f that a pattern of npm's minimatch stands for, with `dot: true`.
// The error names a part that glob can't express.
func translateGlob(pattern string) (condition, error) {
	if strings.HasPrefix(pattern, "#") { // a comment
		return never, nil
	}
	positive := strings.TrimLeft(pattern, "!")
	test, err := translatePositive(positive)
	if negations := len(pattern) - len(positive); negations%2 == 1 {
		test = not(test)
	}
	return test, err
}

func translatePositive(pattern string) (condition, error) {
	if len(pattern) > patternMaxBytes {
		return never, errors.New("its length")
	}
	pattern = plainChoice.ReplaceAllStringFunc(pattern, strings.NewReplacer("@(", "{", "|", ",", ")", "}").Replace)
	alternatives, err := expandBraces(pattern)
	if err != nil {
		return never, err
	}
	var translated []string
	for _, alternative := range alternatives {
		path, err := translatePath(alternative)
		if err != nil {
			return never, err
		}
		if path != "" {
			translated = append(translated, path)
		}
	}
	// The braces stay if that gives the same alternatives.
	if whole, _ := translatePath(pattern); !strings.Contains(plainBraces.ReplaceAllString(whole, ""), "{") {
		if expanded, _ := expandBraces(whole); len(expanded) > 0 && slices.Equal(expanded, translated) {
			return glob(whole), nil
		}
	}
	return anyOf(each(translated, glob)...), nil
}

func expandBraces(pattern string) (expanded []string, err error) {
	isEscaped := strings.Contains(pattern, `\`) || strings.Contains(pattern, "${")
	for queue := []string{pattern}; len(queue) > 0; queue = queue[1:] {
		next := queue[0]
		braces := innerBraces.FindString(next)
		switch {
		case len(queue)+len(expanded) > alternativesMax:
			return nil, errors.New("that many alternatives")
		case !strings.ContainsAny(next, "{}"):
			expanded = append(expanded, next)
		case braces == "" || isEscaped:
			return nil, errors.New("braces other than a list such as {a,b}")
		default:
			for choice := range strings.SplitSeq(strings.Trim(braces, "{}"), ",") {
				queue = append(queue, strings.Replace(next, braces, choice, 1))
			}
		}
	}
	slices.Sort(expanded)
	return slices.Compact(expanded), nil
}

// translatePath translates a pattern, and leaves its braces. It returns "" if no changed file can match, because
// the path of such a file is relative, and has no segment ".".
func translatePath(pattern string) (string, error) {
	segments := strings.Split(pattern, "/")
	if slices.Contains(segments, "..") {
		return "", errors.New("a parent directory")
	}
	if segments[0] == "" || segments[len(segments)-1] == "" || slices.Contains(segments, ".") {
		return "", nil
	}
	segments = slices.DeleteFunc(segments, func(segment string) bool { return segment == "" })
	segments = slices.CompactFunc(segments, func(a, b string) bool { return a == "**" && b == "**" })
	for i, segment := range segments {
		translated, err := translateSegment(segment)
		if err != nil {
			return "", err
		}
		segments[i] = translated
	}
	path := strings.Join(segments, "/")
	if strings.HasSuffix(path, "/**") { // for glob, docs/** also matches a file named docs
		path += "/*"
	}
	return path, nil
}

func translateSegment(segment string) (string, error) {
	if segment == "**" {
		return segment, nil
	}
	tokens := globToken.FindAllString(segment, -1)
	for i, token := range tokens {
		switch {
		case token == `\`:
			return "", errors.New("that backslash")
		case token[0] == '\\':
		case token != "(" && strings.HasSuffix(token, "("):
			return "", errors.New("an extended pattern such as +(a|b)")
		case token[0] == '*':
			tokens[i] = "*"
		case token == "[", slices.ContainsFunc(classRange.FindAllString(token, -1), isReversed):
			return "", errors.New("a class other than one of letters, digits, their ranges and simple punctuation")
		case strings.HasPrefix(token, "[!"), strings.HasPrefix(token, "[^"):
			tokens[i] = negatedClass(token[2 : len(token)-1])
		}
	}
	return strings.Join(tokens, ""), nil
}

func isReversed(span string) bool { return span[0] > span[2] }

// negatedClass also excludes the slash, which glob would otherwise match.
func negatedClass(members string) string {
	if strings.HasPrefix(members, "-") {
		members = `\` + members
	}
	return "[!/" + members + "]"
}
