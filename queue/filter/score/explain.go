package score

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/bayes"
)

// Explainer is a Site that can say why it classifies a document as it does.
type Explainer interface {
	// Contributions returns what each of d.Tokens and d.Header adds to the result: positive for
	// spam, negative for ham. A list is nil if it is not used.
	Contributions(d bayes.Document) (text, header []float32)
}

// Feature is something in a message that the classifier weighed.
type Feature struct {
	Name   string // "words", "host", or a property of the header
	Value  string // taken from the message, so it is untrusted
	Weight float64
}

const wordsFeature = "words"

// Explain returns the features that the site's classifier weighed, the strongest first.
func (s *Sample) Explain(site Site) (features []Feature) {
	explainer, ok := site.(Explainer)
	if !ok {
		return nil
	}
	d := s.Document()
	text, header := explainer.Contributions(d)
	add := func(tokens []uint32, weights []float32, token uint32, name, value string) {
		if i, found := slices.BinarySearch(tokens, token); found && weights != nil && weights[i] != 0 {
			features = append(features, Feature{name, value, float64(weights[i])})
			weights[i] = 0 // a repeated feature counts once
		}
	}
	for _, host := range s.hosts() {
		add(d.Tokens, text, bayes.Token("@", host), "host", host)
	}
	for i, word := range s.words {
		add(d.Tokens, text, bayes.Token("", word), wordsFeature, word)
		if i > 0 {
			add(d.Tokens, text, bayes.Token(s.words[i-1], word), wordsFeature, s.words[i-1]+" "+word)
		}
	}
	s.headerFeatures(func(name, value string) { add(d.Header, header, bayes.Token(name, value), name, value) })
	slices.SortStableFunc(features, func(a, b Feature) int { return cmp.Compare(math.Abs(b.Weight), math.Abs(a.Weight)) })
	return features
}

// WordsField is the header field that lists the words which most made the classifier take a
// message for spam.
const WordsField = "X-Spam-Words"

const (
	maxSpamWords     = 8
	maxSpamWordBytes = 40
	// minWordsWeight is what the words must weigh together to be named as a reason.
	minWordsWeight = 0.1
)

// markWords adds the WordsField if the classifier gave the message points.
func (s *Sample) markWords(v *filter.Verdict, site Site) {
	if !Signs(v.Signs).has("BAYES_9") {
		return
	}
	words := spamWords(s.Explain(site))
	if len(words) == 0 {
		return
	}
	v.Headers = append(v.Headers, compose.Text(WordsField, strings.Join(words, ", ")))
}

// spamWords returns the strongest words of the text, or none if the header decided.
func spamWords(features []Feature) (words []string) {
	total := 0.0
	for _, f := range features {
		if f.Name != wordsFeature {
			continue
		}
		total += f.Weight
		overlaps := func(w string) bool { return strings.Contains(w, f.Value) || strings.Contains(f.Value, w) }
		if f.Weight > 0 && len(words) < maxSpamWords && len(f.Value) <= maxSpamWordBytes && !slices.ContainsFunc(words, overlaps) {
			words = append(words, f.Value)
		}
	}
	if total < minWordsWeight {
		return nil
	}
	return words
}
