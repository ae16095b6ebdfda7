import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/** Sends a file to its first client. It catches nothing, so a reset connection ends it. */
public final class Fragile {
    private Fragile() {}

    public static void main(String[] arguments) throws IOException {
        ServerSocketChannel listener = ServerSocketChannel.open().bind(new InetSocketAddress(7000));
        try (SocketChannel first = listener.accept(); FileChannel page = FileChannel.open(Path.of("page"))) {
            System.out.println("sent " + page.transferTo(0, page.size(), first) + " bytes");
        }
        while (true) {
            try (SocketChannel peer = listener.accept()) {
                peer.read(ByteBuffer.allocate(1));
            }
        }
    }
}
