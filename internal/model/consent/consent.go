// Package consent reads the answer to a request for permission. The server and the runner share it, so that
// what people are told is what happens.
package consent

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Scope is how much an answer allows.
type Scope string

// The scopes, named by their plainest answers.
const (
	None   Scope = ""
	Once   Scope = "yes"
	Always Scope = "always"
)

const (
	agreement = `yes|y|yep|yeah|yup|ok|okay|sure|fine|alright|all right|of course|absolutely|agreed|lgtm|go ahead|go for it|go on|proceed|continue|` +
		`please do|(do|run) (it|that)|(allow|approve)( it| this| that)?|allowed|approved|(permission )?granted|confirm(ed)?|` +
		`(sounds|looks) good|(that's|that is|it's) (fine|ok|okay)|always`
	courtesy = `please|pls|thanks( a lot)?|many thanks|thank you|thx|ty|cheers|once|(by|with|to) me|and`
	// name is that of a person or a company.
	name = `\p{Lu}[\pL\pM.'-]*( \p{Lu}[\pL\pM.'-]*){0,2}`
)

var (
	plain = lazyregexp.MustCompile(`^((` + courtesy + `) )*(` + agreement + `)( (` + agreement + `|` + courtesy + `))*$`)
	// delegation matches what asks a colleague to decide.
	delegation = lazyregexp.MustCompile(`^(please|pls) (approve|confirm)\b|^(approve|confirm)( \w+)? (please|pls)`)
	// reservation matches the words that make a supposed name a condition.
	reservation = lazyregexp.MustCompile(`(?i)\b(no|not|don'?t|never|only|but|if|unless|except|without|after|before|first|later|wait|stop|skip|use|instead)\b`)

	greeting = lazyregexp.MustCompile(`^(?i:hi|hello|hey)( [@\pL-]+)?[,!]?\s*\n|^(?i:hi|hello|hey)[,!]`)
	closing  = lazyregexp.MustCompile(`\n\s*(?i:(many )?thanks|thank you|cheers|best( wishes)?|((best|kind|warm) )?regards|sincerely)` +
		`[,.!]?( ` + name + `|(\s*\n` + name + `){1,2}|\s*\n\pL+)?$`)
	mention    = lazyregexp.MustCompile(`(^|\s)@[\w.-]+(\[bot\])?`)
	thumbsUp   = lazyregexp.MustCompile(`[👍👌✅✔]|:(\+1|thumbsup|ok_hand|white_check_mark):|\+1\b`)
	decoration = lazyregexp.MustCompile(`:-?\)|\B'|'\B|[.,;:!*_"“”–—🙂😊🙏\x60\x{FE0F}\x{1F3FB}-\x{1F3FF}-]`)
)

// Of returns what an answer allows. Besides agreement, it may only have mentions, courtesies, and what belongs to a mail.
func Of(answer string) Scope {
	text := strings.ReplaceAll(tracker.Typed(answer), "’", "'")
	if reservation.MatchString(mention.ReplaceAllString(text, " ")) {
		return None
	}
	text = greeting.ReplaceAllString(text, "")
	text = closing.ReplaceAllString(text, "")
	text = mention.ReplaceAllString(text, " ")
	text = thumbsUp.ReplaceAllString(text, " yes ")
	words := strings.Fields(strings.ToLower(decoration.ReplaceAllString(text, " ")))
	text = strings.Join(words, " ")
	switch {
	case !plain.MatchString(text), delegation.MatchString(text):
		return None
	case slices.Contains(words, "always") && !slices.Contains(words, "once"):
		return Always
	}
	return Once
}
