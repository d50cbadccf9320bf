import js from '@eslint/js';
import svelte from 'eslint-plugin-svelte';
import globals from 'globals';
import ts from 'typescript-eslint';

export default ts.config(
  { ignores: ['dist/'] },
  js.configs.recommended,
  ...ts.configs.recommended,
  ...svelte.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, ...globals.node } } },
  { files: ['**/*.svelte', '**/*.svelte.ts'], languageOptions: { parserOptions: { parser: ts.parser } } },
  {
    files: ['**/*.svelte'], // formatting rules; Prettier formats all other files
    rules: {
      'max-len': ['error', { code: 160, ignorePattern: ' d=".{40}' }],
      'no-trailing-spaces': 'error',
      quotes: ['error', 'single', { avoidEscape: true }],
      semi: ['error', 'always'],
      'svelte/html-closing-bracket-spacing': 'error',
      'svelte/html-quotes': 'error',
      'svelte/html-self-closing': ['error', { void: 'always', normal: 'ignore', component: 'always', svelte: 'always' }],
      'svelte/indent': ['error', { indent: 2 }],
      'svelte/mustache-spacing': 'error',
      'svelte/no-spaces-around-equal-signs-in-attribute': 'error',
      'svelte/shorthand-attribute': 'error',
    },
  },
  {
    rules: {
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'svelte/no-at-html-tags': 'error', // user data is never rendered as HTML
      'svelte/no-inline-styles': ['error', { allowTransitions: false }], // the content security policy blocks style=""
      'svelte/no-navigation-without-resolve': 'off', // a rule for SvelteKit
    },
  },
);
