package disarm

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// subjectType matches the type of a conventional commit without a scope. A forge takes "fix:" for a keyword.
	subjectType = lazyregexp.MustCompile(`^[A-Za-z]+:`)
	// forgeReference is reference without the keys of other trackers, which look like UTF-8 or CVE-2025-1234.
	forgeReference = lazyregexp.MustCompile(beforeReference + `(?:` + forgeIssue + `)`)
	issueNumber    = lazyregexp.MustCompile(`([#!/-])(\d)`)
)

// Plain disarms a commit message or a title. A key such as ENG-12 names an issue only if it begins with project,
// which may be empty. Linters compare the type of a subject exactly, so "fix: #12" has its reference disarmed instead.
func Plain(s, project string) string {
	referenceIn := func(rest string) string {
		found := reference.FindString(rest)
		if project != "" && strings.Contains(found, project+"-") {
			return found
		}
		return forgeReference.FindString(rest)
	}
	kind := strings.TrimSuffix(subjectType.FindString(s), ":")
	rest := s[len(kind):]
	if keyword.MatchString(kind) {
		found := referenceIn(rest)
		rest = issueNumber.ReplaceAllString(found, "${1}"+joiner+"${2}") + rest[len(found):]
	}
	return kind + mentions(directivesFor(rest, func(after string) bool { return referenceIn(after) != "" }))
}
