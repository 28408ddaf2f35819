package phrasebook

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The editor's TestPhrases_ReadBackAndMeanWhatTheySay tests all phrases with random values.

func TestSimilarExpressionsStayCode(t *testing.T) {
	t.Parallel()
	for _, source := range []string{
		`fold(card.title).contains("Invoice")`, // it never holds
		`fold(card.title).contains(" a ")`, `fold(card.title).contains("a\nb")`, `fold(card.title).contains("")`, `card.title.contains("a")`,
		`fold(card.title).contains("a" + card.author)`, `fold(card.title).contains(fold(card.author))`,
		`!("a" in card.labels) || ("b" in card.labels)`, `!fold(card.title).contains("a") || fold(card.title).contains("b")`,
		`"a" in card.labels || "b" in card.assignees`, `has(card.due) || has(card.due)`,
		`has(card.due) && has(card.labels) || card.number > 1`, `has(card.due) && has(card.labels) ? true : false`,
		`(has(card.due)) == (has(card.labels))`, `card.title == "x && has(card.due)"`,
		`card.due == date(event.at + duration("36h"), "%F", "UTC")`, `card.due == date(event.at + duration("-24h"), "%F", "UTC")`,
		`card.due == date(event.at + duration("24h"), "%F")`,
		`card.due >= date(event.at, "%F", "UTC") && card.due <= date(event.at + duration("24h"), "%F", "Asia/Tokyo")`,
		"has(card.due) // a reason", "", "&&", `"`, ")(",
	} {
		assert.Equal(t, When{Code: source}, Read(source, Everything))
	}
}

func TestCodeKeepsItsMeaningBesidePhrases(t *testing.T) {
	t.Parallel()
	terms := []Term{{ID: AnyDue, Not: true}}
	for code, want := range map[string]string{
		`card.number > 1`:                    `card.number > 1 && !has(card.due)`,
		`card.number > 1 || card.title < ""`: `(card.number > 1 || card.title < "") && !has(card.due)`,
		`true ? false : true`:                `(true ? false : true) && !has(card.due)`,
	} {
		require.Equal(t, want, When{terms, code}.String())
		require.Equal(t, When{terms, code}, Read(want, Everything))
	}
	require.Equal(t, "(card.number > 1 // why\n) && !has(card.due)", When{terms, "card.number > 1 // why"}.String())
}

func TestInput_Days(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]int{"0": 0, " 14 ": 14, "14d": 14, "1 day": 1, "2 Weeks": 14, "48h": 2} {
		days, err := ParseDays(typed)
		require.NoError(t, err, typed)
		require.Equal(t, want, days, typed)
	}
	for _, typed := range []string{"", "-1", "1.5", "36h", "two", "999999"} {
		_, err := ParseDays(typed)
		require.Error(t, err, typed)
	}
}

func TestTurns(t *testing.T) {
	t.Parallel()
	people := []string{"a, b", `"]}${x}\`, "李"}
	require.Equal(t, people, ReadTurns(Turns(people)))
	require.Equal(t, []string{"a, b", "c]"}, ReadTurns(`${ ['a, b', "c]"][card.number%2] }`))
	for _, other := range []string{"ana", `${['a', 'b'][card.number % 1]}`, `${['a', card.author][card.number % 2]}`, `x${['a'][card.number % 1]}`} {
		require.Nil(t, ReadTurns(other), other)
	}
}

func TestPlaceholders(t *testing.T) {
	t.Parallel()
	const text = `${card.title}, $${card.title}, ${card.board}, ${date(event.at, "%V", "Asia/Tokyo")}, ${date(event.at, "%V", "UTC")}`
	short := Shorten(text, "Asia/Tokyo")
	require.Equal(t, `‹title›, $${card.title}, ${card.board}, ‹week›, ${date(event.at, "%V", "UTC")}`, short)
	require.Equal(t, "‹week›", Shorten(`${date(event.at, "%V")}`, "Asia/Tokyo"))
	require.Equal(t, text, Expand(short, "Asia/Tokyo"))
	require.Equal(t, `${"$"}${card.number} ‹other›`, Expand("$‹number› ‹other›", ""))
}

func TestBranchesAndRepositoriesAreNamesOrPatterns(t *testing.T) {
	t.Parallel()
	for source, term := range map[string]Term{
		`card.pull_request.base == "main" || glob(card.pull_request.base, "release/*")`: {ID: Base, Values: []string{"main", "release/*"}},
		`!glob(card.pull_request.base, "v{1,2}")`:                                       {ID: Base, Not: true, Values: []string{"v{1,2}"}},
		`fold(card.external.repo) == "a/b"`:                                             {ID: Repository, Values: []string{"a/b"}},
		`!(fold(card.external.repo) in ["a/b", fold("C/d")])`:                           {ID: Repository, Not: true, Values: []string{"a/b", "C/d"}},
		`glob(fold(card.external.repo), "acme/*")`:                                      {ID: Repository, Values: []string{"acme/*"}},
	} {
		require.Equal(t, source, term.String())
		require.Equal(t, When{Terms: []Term{term}}, Read(source, Everything))
	}
	for _, source := range []string{
		`card.pull_request.base == "release/*"`, `glob(fold(card.external.repo), "Acme/*")`, `fold(card.external.repo) in ["acme/*"]`,
		`fold(card.external.repo) in []`, `fold(card.external.repo) in ["a/b"] || card.locked`, `fold(card.external.repo) in`,
	} {
		assert.Equal(t, When{Code: source}, Read(source, Everything))
	}
}
