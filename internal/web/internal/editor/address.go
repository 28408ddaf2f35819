package editor

import (
	"github.com/triggerd/triggerd/internal/client"
)

// This file has the field for the address of a new Slack channel or webhook. Saving creates its bot.

// AddressField names that field.
const AddressField = "address"

// AddressNameField names the optional field for what the bot is called.
const AddressNameField = "address_name"

// PressTest is the value of the button that sends a test launch to the address.
const PressTest = "test"

// AddressControl returns the field for the address of such a bot. The use must have TakesAddress.
func (u *BotUse) AddressControl() Control {
	return Control{Name: AddressField, Label: u.addressLabel, Hint: u.addressHint, Secret: true}
}

// NameControl returns the field for the name of such a bot.
func (u *BotUse) NameControl() Control {
	return Control{Name: AddressNameField, Label: "Name of the " + u.Noun, Hint: u.nameHint}
}

// TakesAddress reports whether an address is all that such a bot needs.
func (u *BotUse) TakesAddress() bool { return u != nil && u.addressLabel != "" }

// IsChannel reports whether such a bot is a Slack channel.
func (u *BotUse) IsChannel() bool { return u == useNotify }

// NewBot returns the kind of bot whose address the sentence asks for, or nil.
func (b *Builder) NewBot() *BotUse {
	if use := b.Lacking(); use.TakesAddress() && !b.Spec.Feed { // a feed's service needs its secret
		return use
	}
	return nil
}

func (b *Builder) addressControl() Control {
	c := b.NewBot().AddressControl()
	c.Value = b.Address
	c.Wrong = b.Wrong[AddressField]
	return c
}

func (b *Builder) addressNameControl() Control {
	c := b.NewBot().NameControl()
	c.Value = b.AddressName
	return c
}

func (b *Builder) addressFaults() []client.Field {
	if b.NewBot() == nil || b.Address != "" {
		return nil
	}
	return []client.Field{{Field: AddressField, Code: codeUnfinished, Message: "Paste the " + b.NewBot().Noun + "’s address."}}
}

// StandIn returns a bot with which a preview can try the trigger before the trigger has its own; "" if there is none.
func (b *Builder) StandIn() string {
	if use := b.NewBot(); use != nil {
		return first(b.BotsFor(use))
	}
	for i := range b.Bots {
		if b.MayLaunch(b.Bots[i]) && len(b.Bots[i].Inputs) == 0 {
			return b.Bots[i].Name
		}
	}
	return ""
}

// UseNewBot continues with the bot that was created for the address. The vocabulary must have it.
func (b *Builder) UseNewBot(name string) {
	b.Draft.Bot = name
	b.apply()
}
