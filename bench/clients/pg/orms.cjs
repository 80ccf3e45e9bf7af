// The checks of postgres.py through the ORM that the argument names. Each prints its result and the rows that it has left.
const { Client } = require('pg');

const noon = new Date('2025-07-01T12:00:00.250Z');
const fields = { created_at: noon, age: 30, ltv: '1.50', score: 0.1, vip: true, born: new Date('1990-01-02'), tags: ['a', 'b c'], note: 'it\'s \\ "Zoë", {x}' };
// The ids that the checks write begin with w.
const written = [
  "SELECT id, country, age, ltv, score, vip, born, tags, note FROM contacts WHERE id >= 'w' ORDER BY id",
  "SELECT contact, time, amount, category FROM purchase WHERE contact >= 'w' ORDER BY 1, 2, 3",
  'SELECT * FROM pet ORDER BY contact, id',
  'SELECT * FROM product ORDER BY category',
];
const observer = new Client();

/** @param {Record<string, () => Promise<unknown>>} checks */
async function run(checks) {
  for (const [name, check] of Object.entries(checks)) {
    try {
      const seen = [await check()];
      for (const query of written) {
        seen.push((await observer.query(query)).rows);
      }
      console.log(`${name}: ${JSON.stringify(seen, (_, value) => (typeof value === 'bigint' ? `${value}n` : value))}`);
    } catch (error) {
      console.log(`${name}: FAILED ${String(error).trim().split('\n').pop()}`);
    }
  }
}

/** @param {Promise<unknown>} call */
const refusal = (call) => call.then(() => 'no error', (error) => [error.name, error.code, error.original?.code]);

async function withPrisma() {
  const { PrismaPg } = require('@prisma/adapter-pg');
  const { PrismaClient } = require('@prisma/client');
  const db = new PrismaClient({ adapter: new PrismaPg({}) });
  const { contacts, purchase, pet, product } = db;
  const first = { orderBy: { id: 'asc' }, take: 4 };
  const ours = { id: { startsWith: 'w' } };
  const rex = { contact_id: { contact: 'w1', id: 'rex' } };
  const upsert = () => contacts.upsert({ where: { id: 'w4' }, create: { id: 'w4', ...fields }, update: { age: { increment: 1 } } });
  await run({
    rows: () => contacts.findMany({ ...first, skip: 2 }),
    unique: () => contacts.findUnique({ where: { id: 'c007' } }),
    filters: () => contacts.findMany({ ...first, where: { age: { in: [24, 36] }, ltv: { gt: 10.5 }, created_at: { gt: noon }, born: { lt: noon }, vip: true } }),
    texts: () => contacts.count({ where: { OR: [{ note: { contains: 'ZO', mode: 'insensitive' } }, { note: null }], country: { notIn: ['PL'] } } }),
    sets: () => Promise.all([{ has: 'a' }, { hasSome: ['x', 'y'] }, { hasEvery: ['a', 'b c'] }].map((tags) => contacts.count({ where: { tags } }))),
    cursor: () => contacts.findMany({ ...first, cursor: { id: 'c100' }, skip: 1 }),
    include: () => contacts.findMany({ ...first, include: { purchases: true, _count: true } }),
    relations: () => Promise.all(['some', 'none', 'every'].map((how) => contacts.count({ where: { purchases: { [how]: { amount: { gt: 100 } } } } }))),
    parent: () => purchase.findMany({ where: { buyer: { country: 'PL' } }, orderBy: [{ buyer: { age: 'desc' } }, { amount: 'asc' }], take: 3 }),
    aggregate: () => purchase.aggregate({ _sum: { amount: true }, _avg: { amount: true }, _max: { time: true }, _count: true }),
    groups: () => contacts.groupBy({ by: ['country'], _count: true, _sum: { ltv: true }, having: { age: { _max: { gt: 75 } } }, orderBy: { country: 'asc' } }),
    create: () => contacts.create({ data: { id: 'w1', ...fields, pets: { create: { id: 'rex', kind: 'cat' } } } }),
    duplicate: () => refusal(contacts.create({ data: { id: 'w1' } })),
    'create many': () => contacts.createMany({ data: ['w1', 'w2', 'w3'].map((id) => ({ id, ...fields })), skipDuplicates: true }),
    update: () => contacts.update({ where: { id: 'w1' }, data: { age: { increment: 2 }, ltv: { multiply: 2 }, born: null, tags: ['news'] } }),
    push: () => contacts.update({ where: { id: 'w1' }, data: { tags: { push: 'vip' } } }),
    missing: () => refusal(contacts.update({ where: { id: 'w9' }, data: { age: 1 } })),
    upsert: async () => [await upsert(), await upsert()],
    event: () => purchase.create({ data: { contact: 'w1', time: noon, amount: 5, category: 'hats' } }),
    events: () => purchase.createManyAndReturn({ data: ['w2', 'w3'].map((contact) => ({ contact, time: noon, amount: 1 })) }),
    'update many': () => contacts.updateMany({ where: { ...ours, purchases: { some: { amount: 1 } } }, data: { vip: false } }),
    object: () => pet.update({ where: rex, data: { contact: 'w1', kind: 'dog' } }),
    lookup: () => product.upsert({ where: { category: 'hats' }, create: { category: 'hats', cost: 1 }, update: { cost: 2 } }),
    transaction: () => db.$transaction([product.delete({ where: { category: 'hats' } }), pet.delete({ where: rex })]),
    'delete event': () => purchase.delete({ where: { contact_time: { contact: 'w2', time: noon } } }),
    delete: () => contacts.delete({ where: { id: 'w1' } }),
    'delete many': () => contacts.deleteMany({ where: ours }),
  });
  await db.$disconnect();
}

async function withSequelize() {
  const { Sequelize, DataTypes, Op, col, fn } = require('sequelize');
  const { ARRAY, BIGINT, BOOLEAN, DATE, DATEONLY, DECIMAL, DOUBLE, TEXT } = DataTypes;
  const { PGDATABASE, PGUSER, PGPASSWORD, PGHOST, PGPORT } = process.env;
  const options = { dialect: 'postgres', host: PGHOST, port: PGPORT, logging: false, define: { timestamps: false, freezeTableName: true } };
  const db = new Sequelize(PGDATABASE, PGUSER, PGPASSWORD, options);
  const inIndia = new Sequelize(PGDATABASE, PGUSER, PGPASSWORD, { ...options, timezone: '+05:30' });
  const key = (type = TEXT) => ({ type, primaryKey: true });
  const Contact = db.define('contacts', {
    id: key(), created_at: DATE, country: TEXT, age: BIGINT, ltv: DECIMAL, score: DOUBLE, vip: BOOLEAN, born: DATEONLY, tags: ARRAY(TEXT), note: TEXT,
  });
  const Purchase = db.define('purchase', { contact: key(), time: key(DATE), amount: DECIMAL, category: TEXT });
  const Pet = db.define('pet', { contact: key(), id: key(), kind: TEXT });
  Contact.hasMany(Purchase, { foreignKey: 'contact' });
  const first = { order: ['id'], limit: 4 };
  const one = { where: { id: 'w1' } };
  await run({
    connect: () => db.authenticate(),
    zone: () => inIndia.query('SELECT time, time::text AS shown FROM purchase ORDER BY contact LIMIT 1', { type: 'SELECT' }),
    rows: () => Contact.findAll({ ...first, offset: 2 }),
    filters: () => Contact.findAndCountAll({ ...first, where: { age: [24, 36], created_at: { [Op.gt]: noon }, born: { [Op.lt]: noon }, vip: true } }),
    sets: () => Contact.count({ where: { tags: { [Op.contains]: ['a'] }, note: { [Op.iLike]: '%zo%' } } }),
    include: () => Contact.findAll({ ...first, include: Purchase }),
    'inner join': () => Contact.findAll({ ...first, include: { model: Purchase, where: { category: 'hats' } } }),
    groups: () => Contact.findAll({ attributes: ['country', [fn('sum', col('ltv')), 'total']], group: ['country'], order: ['country'] }),
    create: () => Contact.create({ id: 'w1', ...fields }),
    duplicate: () => refusal(Contact.create({ id: 'w1' })),
    'duplicate fields': () => Contact.create({ id: 'w1' }).catch((/** @type {{fields: unknown}} */ error) => error.fields),
    'no key': () => refusal(Contact.create({ age: 1 })),
    'no number': () => refusal(Contact.update({ age: 'old' }, one)),
    'bulk create': () => Contact.bulkCreate(['w1', 'w2'].map((id) => ({ id, ...fields, age: 7 })), { updateOnDuplicate: ['age'] }),
    'find or create': () => Contact.findCreateFind({ where: { id: 'w3' }, defaults: fields }),
    save: async () => (await Contact.findByPk('w1')).update({ vip: false, tags: ['news'], born: null }),
    increment: () => Contact.increment({ age: 2 }, one),
    append: () => Contact.update({ tags: fn('array_append', col('tags'), 'vip') }, one),
    remove: () => Contact.update({ tags: fn('array_remove', col('tags'), 'news') }, one),
    upsert: () => Contact.upsert({ id: 'w2', age: 9 }),
    event: () => Purchase.create({ contact: 'w1', time: noon, amount: 5, category: 'hats' }),
    object: async () => (await Pet.create({ contact: 'w1', id: 'rex', kind: 'cat' })).update({ kind: 'dog' }),
    transaction: () => db.transaction((/** @type {unknown} */ transaction) => Contact.update({ id: 'w1', age: 1 }, { ...one, transaction })),
    'delete event': () => Purchase.destroy({ where: { contact: 'w1', time: noon } }),
    delete: async () => (await Contact.findByPk('w1')).destroy(),
  });
  await inIndia.close();
  await db.close();
}

async function withTypeORM() {
  const { ArrayContains, Between, DataSource, EntitySchema, ILike, In } = require('typeorm');
  const column = (/** @type {string} */ type) => ({ type, nullable: true });
  const key = (type = 'text') => ({ type, primary: true });
  const owner = { type: 'many-to-one', target: 'contacts', joinColumn: { name: 'contact' } };
  const entities = [
    {
      name: 'contacts',
      columns: { id: key(), age: column('int8'), ltv: column('numeric'), note: column('text'), tags: { ...column('text'), array: true } },
      relations: { purchases: { type: 'one-to-many', target: 'purchase', inverseSide: 'owner' } },
    },
    { name: 'purchase', columns: { contact: key(), time: key('timestamptz'), amount: column('numeric') }, relations: { owner } },
    { name: 'pet', columns: { contact: key(), id: key(), kind: column('text') }, relations: { owner } },
  ].map((entity) => new EntitySchema(entity));
  const db = await new DataSource({ type: 'postgres', entities }).initialize();
  const [contacts, purchase, pet] = entities.map((entity) => db.getRepository(entity));
  const page = { order: { contact: 'ASC' }, take: 3, relations: { owner: true } };
  await run({
    filters: () => contacts.countBy([{ age: Between(20, 30), note: ILike('%zo%') }, { tags: ArrayContains(['a']) }, { id: In([]) }]),
    'page of contacts': () => contacts.findAndCount({ order: { id: 'ASC' }, take: 3, skip: 1, relations: { purchases: true } }),
    'page of events': () => purchase.findAndCount({ ...page, skip: 1, where: { owner: { age: In([24, 36]) } } }),
    exists: () => purchase.existsBy({ contact: 'c002' }),
    sum: () => purchase.sum('amount'),
    create: () => contacts.save({ id: 'w1', age: 30, tags: ['a'] }),
    save: () => contacts.save({ id: 'w1', age: 31 }),
    duplicate: () => contacts.insert({ id: 'w1' }).catch((/** @type {{detail: string}} */ error) => error.detail),
    upsert: () => contacts.upsert([{ id: 'w1', age: 7 }, { id: 'w2', age: 8 }], { conflictPaths: ['id'], skipUpdateIfNoValuesChanged: true }),
    increment: () => contacts.increment({ id: 'w1' }, 'age', 2),
    event: () => purchase.save({ contact: 'w1', time: noon, amount: 5 }),
    object: () => pet.upsert({ contact: 'w1', id: 'rex', kind: 'cat' }, ['contact', 'id']),
    'page of objects': () => pet.findAndCount({ ...page, take: 1 }),
    'delete event': () => purchase.delete({ contact: 'w1', time: noon }),
    delete: async () => contacts.remove(await contacts.findOneBy({ id: 'w1' })),
  });
  await db.destroy();
}

async function main() {
  await observer.connect();
  try {
    await { Prisma: withPrisma, Sequelize: withSequelize, TypeORM: withTypeORM }[process.argv[2]]?.();
  } finally {
    await observer.query("DELETE FROM contacts WHERE id >= 'w'; DELETE FROM product WHERE TRUE");
    await observer.end();
  }
}

// Sequelize leaves a connection open if its first statement fails.
main().then(() => process.stdout.write('', () => process.exit()));
