// A real OpenID Connect provider on HTTPS with its own certificate. Tests choose its user, and can corrupt its responses.
import { execFileSync } from 'node:child_process';
import { createPrivateKey, generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, get } from 'node:https';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { reserve_ports } from './server.mjs';

// The key goes through PEM, because Node can deadlock while it exports a generated key object as a JWK.
const kKeyOptions = { modulusLength: 2048, privateKeyEncoding: { type: 'pkcs8', format: 'pem' } };
export const new_key = () => createPrivateKey(generateKeyPairSync('rsa', kKeyOptions).privateKey);

export class IdentityProvider {
  port = reserve_ports(1);
  issuer = `https://localhost:${this.port}`; // another site than the console at 127.0.0.1
  user = null; // the claims of the next user to log in; null denies the login
  edits = {}; // by route, functions that change the JSON response
  #tls;
  #key;
  #server;

  constructor(dir, clients) {
    const command = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem';
    const names = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost'];
    execFileSync('openssl', [...command.split(' '), ...names], { cwd: dir, stdio: 'ignore' });
    this.ca_file = join(dir, 'cert.pem');
    this.#tls = { key: readFileSync(join(dir, 'key.pem')), cert: readFileSync(this.ca_file) };
    this.clients = clients;
  }

  // Each start has a new signing key.
  async start(options = {}) {
    await this.stop();
    const { default: Provider } = await import(createRequire(import.meta.url).resolve('oidc-provider'));
    this.#key = new_key();
    const logoutSource = (context, form) => {
      context.body = `<main>${form}<button form="op.logoutForm" name="logout" value="yes">End the session</button></main>`;
    };
    const provider = new Provider(this.issuer, {
      clients: this.clients,
      jwks: { keys: [{ ...this.#key.export({ format: 'jwk' }), kid: randomUUID() }] },
      cookies: { keys: ['test'] },
      claims: { email: ['email', 'email_verified'], profile: ['preferred_username', 'groups'] },
      pkce: { required: () => true },
      ttl: { AccessToken: 3600, Grant: 3600, IdToken: 3600, Interaction: 3600, Session: 3600 },
      findAccount: (_, accountId) => ({ accountId, claims: () => this.user }),
      // The built-in pages load fonts from the internet.
      features: { devInteractions: { enabled: false }, rpInitiatedLogout: { logoutSource } },
      renderError: (context, error) => (context.body = error),
      ...options,
    });
    provider.use(async (context, next) => {
      if (context.path.startsWith('/interaction/')) return context.redirect(await this.#interact(provider, context));
      await next();
      this.edits[context.oidc?.route]?.(context.body);
    });
    this.#server = createServer(this.#tls, provider.callback()).listen(this.port, '127.0.0.1');
    await once(this.#server, 'listening');
  }

  async stop() {
    if (!this.#server?.listening) return;
    this.#server.close();
    this.#server.closeAllConnections();
    await once(this.#server, 'close');
  }

  async #interact(provider, { req, res }) {
    if (!this.user)
      return provider.interactionResult(req, res, { error: 'access_denied', error_description: '<b>not assigned</b>' });
    const { params } = await provider.interactionDetails(req, res);
    const grant = new provider.Grant({ accountId: this.user.sub, clientId: params.client_id });
    grant.addOIDCScope(params.scope);
    return provider.interactionResult(req, res, {
      login: { accountId: this.user.sub },
      consent: { grantId: await grant.save() },
    });
  }

  // Follows the provider's redirects as a new browser would, and returns the query string for the console.
  async authorize(start) {
    const cookies = [];
    let url = new URL(start);
    while (url.origin === this.issuer) {
      const options = { ca: this.#tls.cert, family: 4, agent: false, headers: { cookie: cookies.join('; ') } };
      const [response] = await once(get(url, options), 'response');
      const body = Buffer.concat(await response.toArray());
      if (!response.headers.location) throw new Error(`${url}: ${body}`);
      cookies.unshift(...(response.headers['set-cookie'] ?? []).map((cookie) => cookie.split(';')[0]));
      url = new URL(response.headers.location, url);
    }
    return url.search.slice(1);
  }

  // Returns `edits` that change the ID token and sign it again.
  id_token_with(claims, header = {}, key = this.#key) {
    const merged = (part, changes) =>
      Buffer.from(JSON.stringify({ ...JSON.parse(Buffer.from(part, 'base64url')), ...changes })).toString('base64url');
    const token = (body) => {
      const parts = body.id_token.split('.');
      const text = `${merged(parts[0], header)}.${merged(parts[1], claims)}`;
      body.id_token = `${text}.${sign('sha256', Buffer.from(text), key).toString('base64url')}`;
    };
    return { token };
  }
}
