// What the usual attributes of a contact are called in other tools and languages.

/** In small letters, without accents and separators. */
const usualNames = {
  firstName: ['firstname', 'givenname', 'forename', 'fname', 'vorname', 'prenom', 'nombre', 'voornaam', 'imie'],
  lastName: ['lastname', 'surname', 'familyname', 'lname', 'nachname', 'nomdefamille', 'apellido', 'apellidos', 'cognome', 'achternaam'],
  country: ['country', 'land', 'pays', 'pais', 'paese', 'kraj'],
  city: ['city', 'stadt', 'ort', 'ville', 'ciudad', 'citta', 'miasto'],
  phone: ['phone', 'phonenumber', 'telephone', 'telefon', 'telefonnummer', 'telefono', 'telefoon'],
};

/** Says which usual attribute a name stands for, if any. */
export function meaningOf(name: string): string | undefined {
  const letters = name
    .normalize('NFD')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, '');
  return Object.entries(usualNames).find(([, names]) => names.includes(letters))?.[0];
}
