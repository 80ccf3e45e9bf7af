import { Button, Dialog, Statement } from '../ui';

/** A signing secret is made here, so that it is not lost with the server's answer. */
export const newSecret = (): string => `whsec_${btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))))}`;

export function SecretDialog({ title, secret, onClose }: { title: string; secret: string; onClose: () => void }) {
  return (
    <Dialog title={title} onClose={onClose}>
      <p>
        With this signing secret the receiver can check that a request comes from Muster. It is shown only now, and not every receiver needs
        it.
      </p>
      <Statement text={secret} />
      <div className="row end">
        <Button variant="primary" onPress={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  );
}
