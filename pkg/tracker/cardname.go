package tracker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Name returns what people call the card: "octo/hello#12" or "ENG-1" if it is the card of an issue,
// and otherwise its board and its number, "work-7".
func (c *Card) Name() string {
	switch {
	case c.External != nil && c.External.Key != "":
		return c.External.Key
	case c.External != nil:
		return issueAddress(c.External.Repo, c.External.Number)
	case c.Number != 0:
		return NameOf(c.BoardID) + "-" + strconv.FormatInt(c.Number, 10)
	}
	return c.ID
}

func issueAddress(repo string, number int64) string { return fmt.Sprintf("%s#%d", repo, number) }

// Address returns the address of the card's issue as CardName has it, or "" if the card is
// not that of an issue.
func (c *Card) Address() string {
	if c.External == nil {
		return ""
	}
	return strings.ToLower(c.Name())
}

// CardName is a name of a card, as people write it. One of Number, Address and DisplayName is set.
type CardName struct {
	// Number is Card.Number. It alone finds the card, and CardIDs then checks the board.
	Number int64
	// Address is the address of an issue in lower case, since GitHub ignores case. That of a
	// short name, such as #12 or hello#12, is only "#12".
	Address string
	// Host is where the issue is, with the sub-path of its server, or "" for any host.
	Host string
	// DisplayName is Card.DisplayName, which several cards may share. ParseCard never sets it.
	DisplayName string
}

// NamesakesMax is how many cards with one DisplayName a store has to return.
const NamesakesMax = 1000

// IsShort reports whether the name is an issue's number without its full repository.
func (n CardName) IsShort() bool { return strings.HasPrefix(n.Address, "#") }

var (
	cardIDForm  = lazyregexp.MustCompile(`^[A-Za-z0-9@~-]+$`)
	numberForm  = lazyregexp.MustCompile(`^` + IDForm + `-([1-9][0-9]{0,14})$`)
	shortForm   = lazyregexp.MustCompile(`^[A-Za-z0-9._-]*(#[1-9][0-9]{0,14})$`)
	repoForm    = lazyregexp.MustCompile(`^[A-Za-z0-9_-][A-Za-z0-9._-]*/[A-Za-z0-9._-]+$`)
	addressForm = lazyregexp.MustCompile(`^[A-Za-z0-9_-][A-Za-z0-9._-]*/[A-Za-z0-9._-]+#[1-9][0-9]{0,14}$`)
)

const (
	// cardNameHelp describes the texts that ParseCard accepts.
	cardNameHelp = "an issue (octo/hello#12, its URL, or a key such as ENG-1), a board and the card's number (work-7), or a card's id"
	// CardTextMaxBytes is the length of the longest text that ParseCard accepts.
	CardTextMaxBytes = 255

	uuidLength = 36
)

// IsRepo reports whether the text is an owner and a repository, such as octo/hello.
func IsRepo(text string) bool {
	return repoForm.MatchString(text) && !strings.HasSuffix(text, "/.") && !strings.HasSuffix(text, "/..")
}

// IsWebURL reports whether the address is http, https or empty. Pages link to it.
func IsWebURL(address string) bool {
	u, err := url.Parse(address)
	return address == "" || err == nil && (u.Scheme == "https" || u.Scheme == "http")
}

// ParseCard reads a text that names a card: its id, or another name. ok is false if it is
// neither. For an application's key, such as key:T-17, it returns the id.
func ParseCard(text string) (id string, name CardName, ok bool) {
	if len(text) > CardTextMaxBytes {
		return "", name, false
	}
	if key, keyed := strings.CutPrefix(text, KeyPrefix); keyed && key != "" {
		return KeyedCardID(key), name, true
	}
	if len(text) == uuidLength && uuid.Validate(text) == nil { // its end may look like a card's number
		return text, name, true
	}
	if a, err := address.Parse(text); err == nil && a.Server != "" && a.Issue != "" {
		text = a.Repository() + "#" + a.Issue
		name.Host = address.Site(a.Server)
	}
	if addressForm.MatchString(text) {
		name.Address = strings.ToLower(text)
		return "", name, true
	}
	if short := shortForm.FindStringSubmatch(text); short != nil {
		return "", CardName{Address: short[1]}, true
	}
	if n := numberForm.FindStringSubmatch(text); n != nil {
		name.Number, _ = strconv.ParseInt(n[1], 10, 64) // the form has no larger number
		return "", name, true
	}
	return text, name, cardIDForm.MatchString(text)
}

// CardFinder finds cards by their names, as CardStore does.
type CardFinder interface {
	CardsNamed(ctx context.Context, tenantID string, names []CardName) ([]Card, error)
}

// CardIDs returns the ids of the cards that the texts name, in their order. It returns an id
// as it is, without looking whether the card exists. It also returns a name as it is if no
// card has it: a look-up by it as an id finds no card. A text of another form gives a
// FieldError, and so does an address on several hosts.
//
// The board in a name must be the card's present or a former one. A short name that fits several
// cards names none. SuggestCards finds what such a text may have meant.
func CardIDs(ctx context.Context, store CardFinder, tenantID, field string, texts []string) ([]string, error) {
	asked := make(map[string]CardName)
	ids := slices.Clone(texts)
	for i, text := range texts {
		id, name, ok := ParseCard(text)
		if !ok {
			return nil, Fieldf(field, "must be %s", cardNameHelp)
		}
		ids[i] = cmp.Or(id, text)
		if id == "" {
			asked[text] = name
		}
	}
	if len(asked) == 0 {
		return ids, nil
	}
	cards, err := store.CardsNamed(ctx, tenantID, slices.Collect(maps.Values(asked)))
	if err != nil {
		return nil, fmt.Errorf("find cards of %s by name: %w", tenantID, err)
	}
	// The latest holder of an address comes last.
	slices.SortFunc(cards, func(a, b Card) int {
		return cmp.Or(a.Upstream.Seen.Compare(b.Upstream.Seen), a.CreatedAt.Compare(b.CreatedAt), cmp.Compare(a.ID, b.ID))
	})
	found, hosts := make(map[CardName]string, 2*len(cards)), make(map[string][]string)
	local := make(map[string]bool) // the names of the cards that have a number
	localFolded := make(map[string]bool)
	for i := range cards {
		c := &cards[i]
		local[c.Name()] = c.External == nil
		localFolded[strings.ToLower(c.Name())] = c.External == nil
		for _, former := range c.FormerBoards {
			if !ValidName(former) { // its capitals would make the name look like an issue's key
				local[former+"-"+strconv.FormatInt(c.Number, 10)] = true
			}
		}
		name := CardName{Number: c.Number, Address: c.Address()}
		found[name] = c.ID
		if name.Address != "" {
			if u, err := url.Parse(c.External.URL); err == nil {
				name.Host = strings.ToLower(u.Host + address.SubPath(address.ServerOfIssue(c.External.URL)))
				found[name] = c.ID
				if !slices.Contains(hosts[name.Address], name.Host) {
					hosts[name.Address] = append(hosts[name.Address], name.Host)
				}
			}
		}
	}
	unsure := make(map[int]bool)
	for i, text := range texts {
		if name, ok := asked[text]; ok {
			if on := hosts[name.Address]; name.Host == "" && len(on) > 1 {
				return nil, Fieldf(field, "%s is an issue on %s: use its URL", text, strings.Join(on, " and on "))
			}
			id := found[name]
			switch {
			case name.IsShort():
				id = onlyIssue(cards, text)
			case name.Number != 0:
				if id, err = numberedCard(ctx, store, tenantID, cards, boardIn(text), name.Number); err != nil {
					return nil, err
				}
			}
			ids[i] = cmp.Or(id, text)
			if name.Address == "" && !local[text] {
				unsure[i] = localFolded[strings.ToLower(text)]
			}
		}
	}
	return ids, resolveKeys(ctx, store, tenantID, texts, ids, unsure)
}

// keyFinder is an optional interface of a CardFinder.
type keyFinder interface {
	// IsKeyPrefix reports whether the names of a tenant's issues may begin with a prefix, such as ENG.
	IsKeyPrefix(ctx context.Context, tenantID, prefix string) (bool, error)
}

// resolveKeys corrects the ids of the texts that may be an issue's key, because they are not exactly the name of
// a local card. unsure has their indexes, and whether they differ from such a name only in case. A text that
// looks like a key never names a local card, so that ENG-1 is not taken for an earlier name of work-1.
func resolveKeys(ctx context.Context, store CardFinder, tenantID string, texts, ids []string, unsure map[int]bool) error {
	if len(unsure) == 0 {
		return nil
	}
	var names []CardName
	for i := range unsure {
		names = append(names, CardName{Address: strings.ToLower(texts[i])})
	}
	cards, err := store.CardsNamed(ctx, tenantID, names)
	if err != nil {
		return fmt.Errorf("find cards of %s by key: %w", tenantID, err)
	}
	slices.SortFunc(cards, func(a, b Card) int { return b.Upstream.Seen.Compare(a.Upstream.Seen) })
	for i, sameBoard := range unsure {
		text := texts[i]
		if at := slices.IndexFunc(cards, func(c Card) bool { return c.Address() == strings.ToLower(text) }); at >= 0 {
			ids[i] = cards[at].ID
			continue
		}
		isKey := !sameBoard && text != strings.ToLower(text)
		if keys, ok := store.(keyFinder); ok && !isKey && ids[i] != text {
			if isKey, err = keys.IsKeyPrefix(ctx, tenantID, text[:strings.LastIndex(text, "-")]); err != nil {
				return err
			}
		}
		if isKey {
			ids[i] = text
		}
	}
	return nil
}
