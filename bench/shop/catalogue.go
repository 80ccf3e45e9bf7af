package shop

import (
	"fmt"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
)

// Articles is the number of rows of the catalogue. An article is a product of one brand and colour.
const Articles = 100_000

// CatalogueDeclaration creates the look-up that order lines point to.
const CatalogueDeclaration = "CREATE LOOKUP catalogue (name TEXT, department TEXT, brand TEXT, colour TEXT, price DECIMAL(2), in_stock BOOL) KEY article_id"

var (
	brandBeginnings = words("Alder Birch Cedar Dune Elm Fern Glen Heath Iris Juniper Kelp Larch Moss")
	brandEndings    = words("brook craft dale field ford gate haven line mark ridge stone way wood")
	colours         = words("black white grey blue green red brown beige yellow orange pink")
)

// assortment lists the products of all shelves, each as a line of it. Article number n is of the product n modulo their count.
var assortment = sync.OnceValue(func() (all []line) {
	for shelf := range shelves {
		for product := range len(shelves[shelf].products) + len(companions[shelf]) {
			var l line
			l.shelf, l.product = uint8(shelf), uint8(product)
			all = append(all, l)
		}
	}
	return all
})

// articleID leaves gaps between the ids, as real catalogues have.
func articleID(number int) int64 { return 1_000_000 + 37*int64(number) }

// articleOf returns the id of one of the articles of a line's product. The first ones sell best.
func articleOf(l *line) int64 {
	all := assortment()
	product := slices.IndexFunc(all, func(p line) bool { return p.shelf == l.shelf && p.product == l.product })
	even := uint64(l.at+int64(l.who)) * 0x9e3779b97f4a7c15 >> 48 // below 1 << 16
	variant := int(even * even * even * uint64(Articles/len(all)) >> 48)
	return articleID(variant*len(all) + product)
}

// Catalogue returns the rows of the look-up, which are the same in every shop. The receiver releases them.
func Catalogue() arrow.Record {
	b := newRows(arrow.NewSchema([]arrow.Field{
		field("article_id", typeInt), field("name", typeText), field("department", typeText), field("brand", typeText),
		field("colour", typeText), field("price", typeMoney), field("in_stock", typeBool),
	}, nil), Articles)
	all := assortment()
	for number := range Articles {
		l, variant := &all[number%len(all)], number/len(all)
		maker, colour := variant/len(colours), colours[variant%len(colours)]
		brand := brandBeginnings[maker%len(brandBeginnings)] + brandEndings[maker/len(brandBeginnings)%len(brandEndings)]
		name := fmt.Sprintf("%s %s, %s", brand, productOf(l).name, colour)
		b.int(articleID(number)).text(name).text(shelves[l.shelf].name).text(brand).text(colour).money(productOf(l).cents).bool(number%17 != 0).end()
	}
	return b.record()
}
