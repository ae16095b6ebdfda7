import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** The server of store.go, with a thread for each connection. The variable BUG leaves out a sync. */
public class Store {
    private static final Path VALUE = Path.of("value");

    public static void main(String[] arguments) throws IOException {
        sync(Path.of("."));
        try (ServerSocket listener = new ServerSocket(7000)) {
            while (true) {
                Socket socket = listener.accept();
                new Thread(() -> serve(socket)).start();
            }
        }
    }

    private static void serve(Socket socket) {
        try (socket) {
            InputStream input = socket.getInputStream();
            StringBuilder line = new StringBuilder();
            for (int next = input.read(); next != -1; next = input.read()) {
                line.append((char) next);
                if (next == '\n') {
                    socket.getOutputStream().write(answer(line.toString()).getBytes());
                    return;
                }
            }
        } catch (IOException error) {
            System.out.println(error);
        }
    }

    private static synchronized String answer(String line) throws IOException {
        System.out.println(System.nanoTime() ^ new Object().hashCode());
        if (line.startsWith("set ")) {
            Path next = Files.writeString(Path.of("value.new"), line.substring(4));
            sync(next);
            Files.move(next, VALUE, StandardCopyOption.ATOMIC_MOVE);
            if (System.getenv("BUG") == null) {
                sync(Path.of("."));
            }
        }
        return Files.exists(VALUE) ? Files.readString(VALUE) : "none\n";
    }

    private static void sync(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            file.force(true);
        }
    }
}
