package pages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/browser"
)

func TestABusyBoardIsEasyToScan(t *testing.T) {
	t.Parallel()
	s := startSupport(t)
	for i := range 3 {
		s.create(t, "subscriptions", fmt.Sprintf(`{"name": "rule-%d", "on": {"board": "support"}, "if": {"labels_all": ["rare-%[1]d"]}, "do": {"assign": ["mona"]}}`, i))
	}
	for i := range 12 {
		s.card(t, fmt.Sprint("Invoice PDF on Safari ", i), "bug", fmt.Sprint("area/", i))
	}
	p := s.open(t, "/w/home/boards/support")
	p.Click("button", "3 triggers apply in every column")
	p.See("#everywhere", "rule-2")
	p.CheckAccessible()
	p.Press("Escape")

	p.Count(24, ".card .label")
	p.Eval(`const labels = [...document.querySelectorAll('.card .label')]
		labels.forEach((label, i) => label.className = 'label hue' + (i >> 1) + (i % 2 ? ' deep' : ''))
		document.querySelector('.col:last-child .stack').append(...labels) // axe can't measure contrast under a card's link
		if (new Set(labels.map(label => getComputedStyle(label).backgroundColor)).size !== 24) throw new Error('two colours are equal')`)
	p.CheckAccessibleInEachLook()

	p.Look(browser.Phone)
	p.Fill("Find cards", "safari area/7 invoice")
	p.Count(1, ".card:not([hidden])")
	p.Press("Enter")
	p.See(".bar a", "Show all cards")
	p.Count(1, ".card")
	p.CheckWidth()
}

func TestTheMenuOfVariablesMentionsEachAssignee(t *testing.T) {
	t.Parallel()
	s := startSupport(t)
	s.card(t, "Checkout is down")
	s.create(t, "cards/support-1/assignees", `{"add": ["coder", "dev"]}`)
	p := s.open(t, "/w/home/triggers/new?board=support")
	p.Look(browser.Look{Name: "laptop", Width: 1280, Height: 720})
	whenUrgent(p, "comment")
	for _, typed := range []string{"Hello @", "Look, "} {
		p.Fill("Comment", typed)
		p.Eval(`document.querySelector('[name="do.comment"]').scrollIntoView({ block: 'center' })`)
		p.Click("button", "Insert a variable into Comment")
		p.Eval(`const comment = document.querySelector('[name="do.comment"]')
			comment.setAttribute('data-stale', '')
			comment.dispatchEvent(new Event('input', { bubbles: true }))`)
		p.Count(0, "[data-stale]") // a preview has arrived while the menu is open
		p.See("#variables button", "Month")
		p.Eval(`const menu = document.getElementById('variables').getBoundingClientRect()
			if (menu.top <= 0 || menu.bottom >= innerHeight) throw new Error('the menu reaches the edge of the window')`)
		p.Click("#variables button", "Mention the assignees")
		p.See(".sample", strings.TrimSuffix(typed, "@")+"@coder @dev")
	}
}
