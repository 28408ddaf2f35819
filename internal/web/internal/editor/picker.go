package editor

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Picker has the texts by which a visitor chooses among things that have ids. Each text stands for one id, even if
// names repeat. A nil Picker has no entries, and accepts any text.
type Picker struct {
	options []Option
	// texts and ids are keyed by the folded id and the folded text.
	texts, ids map[string]string
	// names has the texts without their tags, by the folded id.
	names map[string]string
	// repeated has the folded names that several entries share.
	repeated map[string]bool
}

// tagRunes is how much of the end of an id tells entries of one name apart, if that is enough.
const tagRunes = 4

// inputSyntax replaces what an input would take for a separator, an expression or a placeholder.
var inputSyntax = strings.NewReplacer(",", " ", "${", "$ {", "‹", "<", "›", ">")

// NewPicker returns a picker for entries that have an id as their Value, and a name as their Text. It returns nil
// if there are none. An id may occur several times.
func NewPicker(entries []Option) *Picker { return newPicker(entries, nil) }

// newPicker is NewPicker for entries of several boards. places has a board's title for each folded id.
func newPicker(entries []Option, places map[string]string) *Picker {
	if len(entries) == 0 {
		return nil
	}
	p := &Picker{texts: make(map[string]string), ids: make(map[string]string), repeated: make(map[string]bool)}
	uses := make(map[string]int)
	for _, e := range entries {
		id := tracker.Fold(e.Value)
		if _, seen := p.texts[id]; seen {
			continue
		}
		name := typable(e.Text)
		if name == "" {
			name = typable(e.Value)
		}
		p.texts[id] = name
		p.options = append(p.options, Option{e.Value, name})
		uses[tracker.Fold(name)]++
	}
	p.names = maps.Clone(p.texts)
	placed := func(o Option) string { return o.Text + " (" + typable(places[tracker.Fold(o.Value)]) + ")" }
	usesPlaced := make(map[string]int)
	for _, o := range p.options {
		usesPlaced[tracker.Fold(placed(o))]++
	}
	for i := range p.options {
		o := &p.options[i]
		if name := tracker.Fold(o.Text); uses[name] > 1 || p.isOthersID(o.Text, o.Value) {
			p.repeated[name] = true
			text := placed(*o)
			boardTells := places != nil && uses[name] > 1 && usesPlaced[tracker.Fold(text)] == 1
			if !boardTells || uses[tracker.Fold(text)] > 0 || p.has(text) {
				text = p.tagged(*o, uses)
			}
			o.Text = text
			uses[tracker.Fold(o.Text)]++
		}
		p.texts[tracker.Fold(o.Value)] = o.Text
		p.ids[tracker.Fold(o.Text)] = o.Value
	}
	return p
}

// typable returns a name as one entry of an input can have it.
func typable(name string) string {
	visible := strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			return ' '
		}
		return r
	}, name)
	return strings.Join(strings.Fields(inputSyntax.Replace(visible)), " ")
}

func (p *Picker) isOthersID(text, own string) bool {
	return p.has(text) && tracker.Fold(text) != tracker.Fold(own)
}

// tagged returns a name with the end of its id, "Mona (…8305)", which is not among the used texts.
func (p *Picker) tagged(o Option, uses map[string]int) string {
	id := []rune(typable(o.Value))
	tag := string(id)
	if len(id) > tagRunes {
		tag = "…" + string(id[len(id)-tagRunes:])
	}
	text := o.Text + " (" + tag + ")"
	for n := 2; uses[tracker.Fold(text)] > 0 || p.has(text); n++ {
		text = o.Text + " (" + tag + " " + strconv.Itoa(n) + ")"
	}
	return text
}

func (p *Picker) has(id string) bool {
	_, found := p.texts[tracker.Fold(id)]
	return found
}

// name returns the name of one of the picker's ids, which others may share.
func (p *Picker) name(id string) string { return p.names[tracker.Fold(id)] }

// Suggests reports whether a text is a part of an entry. A whole name that several entries share is none.
func (p *Picker) Suggests(text string) bool {
	typed := tracker.Fold(typable(text))
	return p != nil && !p.repeated[typed] && slices.ContainsFunc(p.options, func(o Option) bool { return strings.Contains(tracker.Fold(o.Text), typed) })
}

// Options returns the ids with their texts.
func (p *Picker) Options() []Option {
	if p == nil {
		return nil
	}
	return slices.Clone(p.options)
}

// Text returns the text for an id, and anything else as it is.
func (p *Picker) Text(id string) string {
	if p == nil || !p.has(id) {
		return id
	}
	return p.texts[tracker.Fold(id)]
}

// ID returns the id for a text or an id. If there is none, it returns the argument and false.
func (p *Picker) ID(text string) (id string, ok bool) {
	if p == nil || p.has(text) {
		return text, true
	}
	if id, ok = p.ids[tracker.Fold(typable(text))]; ok {
		return id, true
	}
	if id, ok = p.ids[tracker.Fold(typable(strings.TrimLeft(text, "@")))]; ok {
		return id, true
	}
	return text, false
}

// Why says why ID finds nothing for a text. noun is "person" or "label".
func (p *Picker) Why(noun, text string) string {
	quoted := "“" + tracker.Clip(strings.TrimSpace(text), tracker.LabelMaxBytes) + "”"
	if p.repeated[tracker.Fold(typable(text))] {
		return "More than one " + noun + " is called " + quoted + ". Choose one from the list."
	}
	return "There is no " + noun + " " + quoted + " on this board. Choose one from the list."
}

// distinct returns a menu in which no two entries read the same.
func distinct(menu []Option) []Option {
	p := NewPicker(menu)
	for i, o := range menu {
		if p.repeated[tracker.Fold(typable(o.Text))] && !p.isOthersID(o.Text, o.Value) {
			menu[i].Text = p.Text(o.Value)
		}
	}
	return menu
}
