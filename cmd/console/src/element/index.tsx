// The builder as the custom element <muster-builder>. docs/how-to/embed-the-builder.md describes it.

import { UNSAFE_PortalProvider as PortalProvider } from 'react-aria/PortalProvider';
import { createRoot, type Root } from 'react-dom/client';
import { enableShadowDOM } from 'react-stately/private/flags/flags';
import { Client, ClientProvider, quoteTree, type Send } from '../api';
import builderStyles from '../builder/builder.css?inline';
import type { Group } from '../builder/model/draft';
import type { Expression } from '../builder/model/tree';
import editorStyles from '../ui/editor/editor.css?inline';
import uiStyles from '../ui/ui.css?inline';
import { Embedded, Fitted, type Emitted } from './Embedded';
import { checkedOptions, type Options } from './options';

enableShadowDOM();

const styles = new CSSStyleSheet();
styles.replaceSync([uiStyles, editorStyles, builderStyles, ':host { display: block }'].join('\n'));

class MusterBuilder extends HTMLElement {
  static observedAttributes = ['base', 'value'];

  readonly #content = document.createElement('div');
  readonly #popovers = document.createElement('div');
  #root: Root | undefined;
  #request: Send | undefined;
  #client: Client | undefined;
  #options: Options = {};
  #initial: string | Group = '';
  /** What is on the screen now. */
  #work: string | Group = '';
  /** Changes when the builder must begin anew with #initial. */
  #generation = 0;
  #emitted: Emitted = { text: null, tree: null };

  constructor() {
    super();
    const shadow = this.attachShadow({ mode: 'open' });
    shadow.adoptedStyleSheets = [styles];
    shadow.append(this.#content, this.#popovers);
  }

  get request(): Send | undefined {
    return this.#request;
  }

  set request(send: Send | undefined) {
    this.#request = send;
    this.#connect();
  }

  get options(): Options {
    return this.#options;
  }

  set options(options: Options | null | undefined) {
    this.#options = checkedOptions(options ?? {});
    this.#render();
  }

  get value(): string | null {
    return this.#emitted.text;
  }

  set value(text: string | null) {
    if (text === null || text === this.#emitted.text) return; // a framework that hands back what it was told must not disturb the user
    this.#initial = text;
    this.#work = text;
    this.#emitted = { text: null, tree: null };
    this.#generation++;
    this.#render();
  }

  get tree(): Expression | null {
    return this.#emitted.tree;
  }

  set tree(tree: Expression | null) {
    if (tree !== null && JSON.stringify(tree) !== JSON.stringify(this.#emitted.tree)) this.value = quoteTree(tree);
  }

  connectedCallback() {
    this.#adoptEarlyProperties();
    this.#root = createRoot(this.#content);
    this.#connect();
  }

  disconnectedCallback() {
    this.#initial = this.#work; // a moved element keeps its rows, also unfinished ones
    this.#root?.unmount();
    this.#root = undefined;
  }

  attributeChangedCallback(name: string, _: string | null, value: string | null) {
    if (name === 'value') this.value = value;
    else this.#connect();
  }

  /** A property that the page set before this script had run hides the setter of its name. */
  #adoptEarlyProperties() {
    for (const name of ['options', 'request', 'value', 'tree']) {
      const early = Object.getOwnPropertyDescriptor(this, name);
      if (early && Reflect.deleteProperty(this, name)) Reflect.set(this, name, early.value);
    }
  }

  #connect() {
    const base = this.getAttribute('base');
    this.#client = this.#request && base ? new Client(this.#request, base) : undefined;
    this.#render();
  }

  readonly #emit = (emitted: Emitted) => {
    this.#emitted = emitted;
    this.dispatchEvent(new CustomEvent('change', { detail: emitted, bubbles: true }));
  };

  readonly #keep = (work: string | Group) => {
    this.#work = work;
  };

  #render() {
    this.#root?.render(
      this.#client && (
        <PortalProvider getContainer={() => this.#popovers}>
          <ClientProvider client={this.#client}>
            <Fitted options={this.#options}>
              <Embedded key={this.#generation} initial={this.#initial} onChange={this.#emit} onEdit={this.#keep} />
            </Fitted>
          </ClientProvider>
        </PortalProvider>
      ),
    );
  }
}

if (!customElements.get('muster-builder')) customElements.define('muster-builder', MusterBuilder);
