package view

import (
	"maps"
	"net/url"
	"strconv"
)

// PageSize is the number of items on a page of a list.
const PageSize = 50

// A Pager is the place of one page in a list.
type Pager struct {
	Noun  string // what the list has
	Total int
	Page  int // from 1
	Pages int

	query url.Values
}

// paginate returns the given page of all, or else the last page. Links to other pages keep query.
func paginate[T any](all []T, page int, noun string, query url.Values) ([]T, Pager) {
	p := Pager{Noun: noun, Total: len(all), Pages: max((len(all)+PageSize-1)/PageSize, 1), query: query}
	p.Page = min(max(page, 1), p.Pages)
	return all[p.First()-1 : p.Last()], p
}

// First returns the position of the page's first item, from 1.
func (p Pager) First() int { return (p.Page-1)*PageSize + 1 }

// Last returns the position of the page's last item.
func (p Pager) Last() int { return min(p.Page*PageSize, p.Total) }

// URL returns the link to the page that is step pages after this one.
func (p Pager) URL(step int) string {
	v := url.Values{"page": {strconv.Itoa(p.Page + step)}}
	maps.Copy(v, p.query)
	return "?" + v.Encode()
}
