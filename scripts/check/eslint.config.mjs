// For scripts/lint.sh, which passes the directory of the packages in NODE_PATH.
import {createRequire} from 'node:module';

const load = createRequire(import.meta.url); // import ignores NODE_PATH
const globals = load('globals');

export default [
  load('@eslint/js').configs.recommended,
  {
    linterOptions: {reportUnusedDisableDirectives: 'error'},
    rules: {
      'eqeqeq': 'error',
      'max-len': ['error', {code: 120}],
      'no-constant-condition': ['error', {checkLoops: 'all'}],
      'no-extra-semi': 'error',
      'no-inner-declarations': ['error', 'functions', {blockScopedFunctions: 'disallow'}],
      'no-mixed-spaces-and-tabs': 'error',
      'no-nested-ternary': 'error',
      'no-unused-vars': ['error', {ignoreUsingDeclarations: true}],
      'no-var': 'error',
      'prefer-const': 'error',
      'semi': 'error',
    },
  },
  {files: ['src/**'], languageOptions: {ecmaVersion: 2021, globals: globals.browser}},
  {ignores: ['src/**'], languageOptions: {globals: globals.nodeBuiltin}},
];
