package lint

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// joinedMention matches an @ before the joined assignees. warnOfTexts covers a separator that has an @.
var joinedMention = lazyregexp.MustCompile(`@\$\{\s*(card\.assignees\b[^}]*)\.join\([^@()]*\)\s*\}`)

// warnOfJoinedMentions warns of an action's texts whose @ reaches only the first of the assignees.
func warnOfJoinedMentions(w *warnings, s *trigger.Subscription) {
	for path, action := range s.Actions() {
		for field, text := range action.Texts() {
			isListEntry := strings.HasSuffix(field, "]")
			if isListEntry || !joinedMention.MatchString(*text) {
				continue
			}
			w.addFor(s, path+"."+field, "mentions only the first assignee",
				"an @ before a join mentions only the first assignee. To mention each assignee, write @${card.assignees}")
			w.offer("Mention each assignee", setText(path+"."+field, joinedMention.ReplaceAllString(*text, "@$${$1}")))
		}
	}
}
