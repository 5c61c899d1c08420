package calservice

import "github.com/quorumail/quorumail/protocol/calendar"

// Encode returns the text of a changed object, unless that is far too large to be stored. Properties
// share their strings, so an object that is small in memory can have gigabytes of text.
func Encode(o *calendar.Object) ([]byte, error) {
	if sizeOf(o.Root) > MaxObjectBytes+maxAddedBytes {
		return nil, errTooLarge()
	}
	return o.Encode(), nil
}

// Overrides returns the items of o for the instances that a message names. An instance without one gets
// a copy of the master, as long as o does not become far too large to be stored.
func Overrides(o, message *calendar.Object) (items []*calendar.Component, err error) {
	m, err := indexed(o)
	if err != nil {
		return nil, err
	}
	for _, named := range message.Items() {
		if item, err := m.override(idOfItem(named)); err != nil {
			return nil, err
		} else if item != nil {
			items = append(items, item)
		}
	}
	return items, nil
}

// copyFactor is how much memory a copy of an ordinary component takes for each byte of its text.
const copyFactor = 3

// weightOf is sizeOf, or more for a component of such short lines that a copy exceeds copyFactor.
func weightOf(c *calendar.Component) int { return max(sizeOf(c), cloneBytes(c)/copyFactor) }

// cloneBytes returns the memory that c.Clone allocates.
func cloneBytes(c *calendar.Component) int {
	const nodeBytes, paramBytes = 72, 40
	size := nodeBytes
	for _, p := range c.Props {
		size += nodeBytes + paramBytes*len(p.Params)
	}
	for _, child := range c.Children {
		size += cloneBytes(child)
	}
	return size
}
