/// Services that give each user a name of their own, and that the list in Debian 12's libpsl lacks.
///
/// Without them, all users of a service would share one reputation, and a list would be asked about the service.
enum FreeHosts {
    static let suffixes = Set(
        """
        amplifyapp.com azureedge.net azurefd.net base44.app blob.core.windows.net bolt.host bubbleapps.io canva.link \
        my.canva.site codepen.app cprapid.com csb.app deno.net dpdns.org figma.site framer.ai gitbook.io hf.space \
        static.hf.space hstgr.cloud ip-ddns.com ddns-ip.net ipfs.nftstorage.link ipfs.w3s.link jouwweb.site \
        lovable.app lovableproject.com manus.space ngrok.app ngrok.dev ngrok-free.app ngrok-free.dev notion.site \
        on-fleek.app qzz.io replit.app replit.dev softr.app square.site surge.sh up.railway.app val.run vercel.run \
        wasmer.app web.core.windows.net webflow.io wixstudio.com wixstudio.io zeabur.app \
        godaddysites.com mystrikingly.com weebly.com weeblysite.com
        """.split(separator: " ").map(String.init))
}
