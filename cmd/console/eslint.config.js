import js from '@eslint/js';
import hooks from 'eslint-plugin-react-hooks';
import ts from 'typescript-eslint';

// The folders of src from the top down. A folder imports only from its own line and the lines below.
const layers = [['app', 'element'], ['pages'], ['mail'], ['builder'], ['ui'], ['api']];

const importsPointDown = layers.slice(1).map((folders, i) => {
  const above = layers.slice(0, i + 1).flat();
  const pattern = { regex: `^(\\.\\./)+(${above.join('|')})(/|$)`, message: `Imports point down: ${layers.flat().join(', ')}.` };
  return { files: folders.map((folder) => `src/${folder}/**`), rules: { 'no-restricted-imports': ['error', { patterns: [pattern] }] } };
});

const markup = '/^(dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML)$/';

export default ts.config(
  { ignores: ['src/api/generated', 'test-results'] },
  js.configs.recommended,
  { files: ['scripts/*.js'], languageOptions: { globals: { process: 'readonly', fetch: 'readonly', console: 'readonly' } } },
  {
    files: ['**/*.ts', '**/*.tsx'],
    extends: [ts.configs.recommendedTypeChecked],
    languageOptions: { parserOptions: { project: './tsconfig.json', tsconfigRootDir: import.meta.dirname } },
  },
  {
    files: ['src/**'],
    plugins: { 'react-hooks': hooks },
    rules: {
      'react-hooks/rules-of-hooks': 'error',
      'react-hooks/exhaustive-deps': 'error',
      'no-restricted-syntax': [
        'error',
        { selector: `:matches(Identifier, JSXIdentifier)[name=${markup}]`, message: "Users' text must stay text: build elements." },
      ],
    },
  },
  importsPointDown,
);
