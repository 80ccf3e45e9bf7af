/* global document, fetch */
const builder = document.querySelector('muster-builder');
const form = document.querySelector('form');

function connect() {
  const token = form.elements.token.value;
  const login = token ? { Authorization: `Bearer ${token}` } : {};
  builder.setAttribute('base', form.elements.base.value);
  builder.request = (path, init) => fetch(path, { ...init, headers: { ...init.headers, ...login } });
}

builder.addEventListener('change', ({ detail }) => {
  document.querySelector('output').textContent = JSON.stringify(detail, null, 2);
});
form.addEventListener('submit', (event) => {
  event.preventDefault();
  connect();
});
connect();
