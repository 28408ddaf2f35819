package manual

import (
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/kljensen/snowball/english"
)

// word is a word in lower case, with its position in the text.
type word struct {
	text       string
	start, end int
}

func isAlphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// splitWords returns the words of a text. "didn't" gives "did" and "not", and "bot's" gives "bot".
func splitWords(text string) (words []word) {
	outsideWord := func(r rune) bool { return !isAlphanumeric(r) && r != '\'' && r != '’' }
	end := 0
	for field := range strings.FieldsFuncSeq(text, outsideWord) {
		field = strings.Trim(field, "'’")
		if field == "" {
			continue
		}
		start := end + strings.Index(text[end:], field)
		end = start + len(field)
		for _, part := range expand(strings.ToLower(field)) {
			words = append(words, word{text: part, start: start, end: end})
		}
	}
	return words
}

// expand returns the words that a contraction stands for.
func expand(field string) []string {
	base, ending, _ := strings.Cut(strings.ReplaceAll(field, "’", "'"), "'")
	switch {
	case base == "cannot", base == "can" && ending == "t":
		return []string{"can", "not"}
	case base == "won" && ending == "t":
		return []string{"will", "not"}
	case ending == "t" && len(base) > 1:
		return []string{strings.TrimSuffix(base, "n"), "not"}
	}
	return []string{base}
}

// identifiers returns the names in a text that consist of several words, such as labels_all, or dry-run in --dry-run.
func identifiers(text string) (names []string) {
	const joiners = "_-"
	outsideName := func(r rune) bool { return !isAlphanumeric(r) && !strings.ContainsRune(joiners, r) }
	for field := range strings.FieldsFuncSeq(text, outsideName) {
		if name := strings.Trim(field, joiners); strings.ContainsAny(name, joiners) {
			names = append(names, strings.ToLower(name))
		}
	}
	return names
}

func stem(lowerCase string) string { return english.Stem(lowerCase, false) }

// questionWords are what questions have besides the usual stop words.
var questionWords = []string{"could", "get", "happen", "happens", "let", "make", "many", "much", "need", "please", "possible", "want", "way", "would"}

// minorWords are the stop words that can change a question's subject, as in "my bot is down".
var minorWords = []string{"after", "again", "all", "before", "down", "many", "much", "not", "off", "out", "own", "up", "who", "why"}

func isStopWord(lowerCase string) bool {
	return english.IsStopWord(lowerCase) || slices.Contains(questionWords, lowerCase)
}

// synonyms has words that people use for the same thing, separated by commas. Each row has the manual's own term.
var synonyms = []string{
	"trigger, rule, automation, subscription",
	"launch, job, delivery",
	"bot, endpoint",
	"application, app, product",
	"card, issue, ticket, task",
	"tenant, workspace",
	"board, kanban",
	"replica, server",
	"label, tag",
	"repository, repo",
	"pull request, pr",
	"database, db, mongodb, mongo",
	"configuration, config, settings",
	"person, people, user, colleague, teammate",
	"sign in, log in, login",
	"openid, sso, oidc, single sign on",
	"tls, https, ssl",
	"kubernetes, k8s",
	"container, docker",
	"backup, back up",
	"undo, revert, roll back, rollback",
	"forecast, preview, dry run",
	"enable, turn on, switch on",
	"disable, turn off, switch off",
	"delete, remove",
	"create, add",
	"schedule, cron, recurring",
	"notify, notification",
	"email, mail",
	"lost, lose, forgot",
	"cost, spend, budget",
	"wait, delay, pending, stuck",
	"hold, held",
	"memory, ram",
	"busy, overloaded",
	"network, internet",
	"outsider, stranger",
	"time zone, timezone",
	"retry, resend, redeliver, replay, redrive, requeue, send again, try again",
	"fail, failure, error, broken",
	"cause, reason",
	"repair, fix, correct",
	"change, edit, modify",
	"see, view, show, inspect",
	"send, sent",
	"response, respond",
	"body, payload",
	"mask, redact, hide",
	"throttle, rate limit, slow down",
	"limit, cap, maximum, quota",
	"queue, queued, backlog",
	"concurrent, parallel, simultaneous",
	"duplicate, twice, deduplicate",
	"compare, diff, difference",
	"previous, earlier",
	"stop, cancel, abort",
	"due date, deadline",
	"retention, retain, kept",
}

// stemmedSynonyms has the stems of each entry in each row of synonyms.
var stemmedSynonyms = sync.OnceValue(func() [][][]string {
	rows := make([][][]string, len(synonyms))
	for i, row := range synonyms {
		for entry := range strings.SplitSeq(row, ", ") {
			rows[i] = append(rows[i], stemsOf(splitWords(entry)))
		}
	}
	return rows
})

// synonymsOf returns the stems of the other entries in the row that has a phrase.
func synonymsOf(stems []string) [][]string {
	for _, row := range stemmedSynonyms() {
		if i := slices.IndexFunc(row, func(entry []string) bool { return slices.Equal(entry, stems) }); i >= 0 {
			return slices.Concat(row[:i], row[i+1:])
		}
	}
	return nil
}

func stemsOf(words []word) []string {
	stems := make([]string, len(words))
	for i, w := range words {
		stems[i] = stem(w.text)
	}
	return stems
}
